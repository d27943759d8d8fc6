import Bytes
import Cryptography
import Model
import Sealing
import Wire

/// Makes removals final on one manager's disk: turns its log key, and then destroys the old log keys together with the
/// cluster keys that were retired.
///
///     idle ──due──▶ adding a key ──▶ turning the log ──▶ dropping the old keys ──▶ idle
///
/// A crash at any step leaves several log keys in the keyring, which makes the next turn due. A retired key goes only
/// when the snapshot on disk no longer needs it, so a recovery from that disk alone still opens every value (K4).
package struct Purge {
    package enum Event {
        /// Comes about ten times a second, and after an entry that may ask for a purge.
        case tick
        /// The answer to `store`.
        case stored(isDone: Bool)
        /// The answer to `rotateLog`.
        case logRotated
    }

    package enum Effect {
        /// Applies the change to the keyring as it is when its turn comes, and writes it.
        case store((inout Keyring) -> Void)
        /// Moves log and snapshots to the keyring's newest log key.
        case rotateLog
        /// The keyring's `purged` has grown.
        case report
    }

    /// The store as a turn found it.
    private struct Turn {
        var index: Index
        var keys: KeyState?
        var began: Moment
    }

    private enum State {
        case idle
        case adding(Turn)
        case turning(Turn)
        case dropping(Turn, isWriting: Bool)
    }

    private static let failurePause = Duration.seconds(1)

    private var state = State.idle
    private var pausedUntil = Moment.zero
    private var generator: SecureGenerator

    package init(generator: SecureGenerator) { self.generator = generator }

    /// Takes one event and returns the next step, if there is one.
    ///
    /// - Parameters:
    ///   - keys: the store's, at `index`.
    package mutating func step(_ event: Event, _ keyring: Keyring, keys: KeyState?, index: Index, at now: Moment)
        -> Effect?
    {
        switch (state, event) {
        case (.idle, .tick):
            guard now >= pausedUntil, keys?.purge ?? .zero > keyring.purged || keyring.logKeys.count > 1, index > .zero
            else { return nil }
            state = .adding(Turn(index: index, keys: keys, began: now))
            let key = SecretBox(Random.secret(32, from: &generator))
            return .store { $0.addLogKey(key) }
        case (.adding(let turn), .stored(true)):
            state = .turning(turn)
            return .rotateLog
        case (.adding, .stored(false)):
            state = .idle
            pausedUntil = now + Self.failurePause
            return nil
        case (.turning(let turn), .logRotated): return dropKeys(after: turn)
        case (.dropping(let turn, isWriting: false), .tick): return now >= pausedUntil ? dropKeys(after: turn) : nil
        case (.dropping(let turn, isWriting: true), .stored(let isDone)):
            state = isDone ? .idle : .dropping(turn, isWriting: false)
            // Each turn writes the whole state, so removals in a row share one, and take a fifth of the time at most.
            pausedUntil = now + (isDone ? min((now - turn.began) * 4, .seconds(60)) : Self.failurePause)
            return isDone ? .report : nil
        case (.adding, .tick), (.turning, .tick), (.dropping, .tick): return nil
        case (.idle, _), (.adding, _), (.turning, _), (.dropping, _):
            preconditionFailure("a purge's driver is out of step")
        }
    }

    /// Why removed values can still be opened on this disk, once a turn has taken long; `nil`: none has.
    package func delay(at now: Moment) -> String? {
        guard case .turning(let turn) = state, now - turn.began >= .seconds(15) else { return nil }
        return "the turn of this manager's log key has not finished, so removed secrets remain on its disk: the disk "
            + "is slow, or lacks the space for one more log segment and a snapshot"
    }

    private mutating func dropKeys(after turn: Turn) -> Effect {
        state = .dropping(turn, isWriting: true)
        return .store { keyring in
            keyring.logKeys = keyring.logKeys.suffix(1)
            keyring.purged = max(keyring.purged, turn.index)
            keyring.cluster = keyring.cluster?.dropping(retiredBy: turn.keys, lockEpoch: keyring.lock?.epoch)
        }
    }
}
