import Model
import Store

/// Decides whether a manager's folder needs a backup at once, because its newest one lacks the keys that workers need
/// to reconnect, a volume's new home, a revocation, or a value that exists nowhere else.
///
/// A manager can't open its backups, so it remembers the keys of the last one that it knows. A backup of another manager
/// counts if it appeared in the folder after the rotation, and the cluster has recorded one that is new enough.
package struct BackupCoverage {
    /// The keys that workers connect with, as of an entry.
    package struct Keys: Equatable, Sendable {
        let link: UInt32
        let root: UInt32
        let index: Index
        /// The time of that entry.
        let time: Timestamp

        package init(_ store: ReplicatedStore) {
            self.init(
                link: store.cluster?.linkEpoch ?? 0, root: store.cluster?.rootEpoch ?? 0, index: store.index,
                time: store.time)
        }

        init(link: UInt32, root: UInt32, index: Index, time: Timestamp = .zero) {
            self.time = time
            self.link = link
            self.root = root
            self.index = index
        }

        /// Whether the store has since rotated a key, moved a volume, revoked something, or got a sole value. A store that still
        /// replays its log has done none of that.
        package func areOutdated(in store: ReplicatedStore) -> Bool {
            guard let cluster = store.cluster else { return false }
            return cluster.linkEpoch > link || cluster.rootEpoch > root || cluster.keyState?.turned ?? .zero > index
                || max(cluster.volumeMoved, cluster.revoked) > index
                || store.index > index && store.hasSoleValue(after: time)
        }
    }

    /// A backup's file name and keys; as text, it outlasts a restart.
    package struct Known: Equatable, Sendable {
        package let name: String
        let keys: Keys

        package init(name: String, keys: Keys) {
            self.name = name
            self.keys = keys
        }

        package init?(text: String) {
            let words = text.split(separator: " ")
            guard (4...5).contains(words.count), let link = UInt32(words[1]), let root = UInt32(words[2]),
                let index = UInt64(words[3])
            else { return nil }
            let time = Timestamp(rawValue: words.dropFirst(4).first.flatMap { UInt64($0) } ?? 0)
            self.init(name: String(words[0]), keys: Keys(link: link, root: root, index: Index(index), time: time))
        }

        package var text: String { "\(name) \(keys.link) \(keys.root) \(keys.index.rawValue) \(keys.time.rawValue)" }
    }

    /// A rotation that no backup covers yet, and the newest backup when it was noticed.
    private struct Gap {
        var keys: Keys
        var newest: String
        var since: Moment
    }

    /// File names have whole seconds, and the new backup must sort after the outdated one.
    private static let pause = Duration.seconds(1)
    /// How long each manager of a shared folder gives the one before it.
    private static let stagger = Duration.seconds(3)

    package var known: Known?
    private var gap: Gap?

    package init() {}

    /// The time until this manager should store a backup for the keys' sake; `nil`: none is needed.
    ///
    /// - Parameters:
    ///   - newest: the name of the folder's newest backup; names sort by time.
    ///   - rank: how many managers go first; 0 for the one that stored `newest`.
    package mutating func timeUntilDue(newest: String, rank: Int, _ store: ReplicatedStore, at now: Moment) -> Duration?
    {
        // Every backup has the cluster's first keys.
        let covered = known.flatMap { $0.name <= newest ? $0.keys : nil } ?? Keys(link: 1, root: 1, index: .zero)
        guard covered.areOutdated(in: store) else {
            gap = nil
            return nil
        }
        let open =
            gap.flatMap { $0.keys.areOutdated(in: store) ? nil : $0 }
            ?? Gap(keys: Keys(store), newest: newest, since: now)
        if newest > open.newest, store.cluster?.backups?.storedIndex ?? .zero >= open.keys.index {
            known = Known(name: newest, keys: open.keys)
            gap = nil
            return nil
        }
        gap = open
        let due = open.since + Self.pause + Self.stagger * rank
        return due > now ? due - now : .zero
    }
}
