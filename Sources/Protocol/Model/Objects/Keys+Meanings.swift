import Bytes
import Wire

extension KeyEpoch {
    package init(_ kind: KeyKind, epoch: UInt32, commitment: Bytes) {
        self.init()
        self.kind = kind
        self.epoch = epoch
        self.commitment = commitment
    }
}

extension KeyState {
    package var stagedKeys: [KeyEpoch] { keys.filter { $0.epoch == stagedEpoch } }

    /// Whether a new key of this kind is wanted or staged.
    package func isRotating(_ kind: KeyKind) -> Bool {
        wanted.contains(kind) || stagedKeys.contains { $0.kind == kind }
    }
}

extension Cluster {
    /// The epoch of the key of this kind that is in use; 0: there is none.
    package func epochInUse(_ kind: KeyKind) -> UInt32 {
        switch kind {
        case .payload: payloadEpoch
        case .link: linkEpoch
        case .root: rootEpoch
        case .unlock: lock?.epoch ?? 0
        default: 0
        }
    }

    /// The keys without which a manager can't lead: all that are named, except the staged ones.
    package var neededKeys: [KeyEpoch] {
        keyState.map { state in state.keys.filter { $0.epoch != state.stagedEpoch } } ?? []
    }

    /// Keys that were replaced, and are not retired yet.
    package var oldKeys: [KeyEpoch] { neededKeys.filter { $0.epoch != epochInUse($0.kind) } }

    /// The token that `swarm join-token` shows; `nil` between a rotation and the leader's next tick.
    package func standingToken(_ role: Role) -> JoinToken? {
        tokens.first { $0.role == role && !$0.limited && !$0.rotated }
    }

    /// Recomputes `keyringCommitment`. It only tells one set of keys from another, so it need not be a hash.
    package mutating func recommitKeys() {
        var sum = [UInt8](repeating: 0, count: 32)
        for key in keyState?.keys ?? [] {
            for (index, byte) in key.commitment.prefix(32).enumerated() { sum[index] ^= byte }
        }
        for index in 0..<8 { sum[index] ^= UInt8(truncatingIfNeeded: (lock?.revision.rawValue ?? 0) >> (8 * index)) }
        keyringCommitment = Bytes(sum)
    }
}

extension JoinToken {
    /// The secret ID to which the token's envelope is bound: its handle.
    package var secretID: SecretID { SecretID(standingFor: handle) }

    /// Why the token admits no further node at `time`; `nil`: it does.
    package func refusal(at time: Timestamp) -> Failure? {
        let advice = "on a manager: conclave swarm join-token " + (role == .manager ? "manager" : "worker")
        if rotated {
            return Failure(
                .denied, "the join token was rotated",
                why: "tokens are replaced by --rotate and by a new root; those for managers also when a manager leaves",
                try: advice)
        }
        if uses == 0 {
            return Failure(
                .denied, "the join token is spent", why: "as many nodes as it allows have joined", try: advice)
        }
        guard expires != .zero, time >= expires else { return nil }
        return Failure(.denied, "the join token has expired", try: advice)
    }
}

extension GetJoinToken {
    package var isLimited: Bool { expiresMilliseconds > 0 || uses > 0 || approve }
    /// Whether the request makes a new token.
    package var isChange: Bool { rotate || isLimited }
}

extension Node {
    /// The newest credential that the node was issued.
    package var credential: Credential {
        get {
            Credential {
                $0.key = key
                $0.serial = serial
                $0.ticket = ticket
                $0.ticketEpoch = ticketEpoch
                $0.rootEpoch = max(1, rootEpoch)
            }
        }
        set {
            key = newValue.key
            serial = newValue.serial
            ticket = newValue.ticket
            ticketEpoch = newValue.ticketEpoch
            rootEpoch = newValue.rootEpoch
        }
    }

    /// The newest credential that the node is known to have stored.
    package var confirmedCredential: Credential { previous ?? credential }
}

extension ManagerAddress {
    /// Lists that an earlier version wrote have no names.
    package var shownName: String { name.isEmpty ? nodeID.short : name }
}

extension [ManagerAddress] {
    /// The entry as of which this list is complete.
    package var listedAt: Revision { map(\.listed).max() ?? .zero }
    /// No listed manager presents a root older than this.
    package var leastRootEpoch: UInt32 { map(\.rootEpoch).min() ?? 0 }
}

/// A span of time for a sentence, in its largest unit: `3 days`, `59 minutes`.
package func roughSpan(seconds: UInt64) -> String {
    let units: [(UInt64, String)] = [(86_400, "day"), (3600, "hour"), (60, "minute")]
    let (size, name) = units.first { seconds >= 2 * $0.0 } ?? (1, "second")
    return "\(seconds / size) \(name)\(seconds == 1 ? "" : "s")"
}

extension ID {
    /// The same 16 bytes as an ID of another kind, where one ID stands in for another.
    package init<Other>(standingFor other: ID<Other>) { self.init(high: other.high, low: other.low) }
}

extension KeyKind {
    package var word: String {
        switch self {
        case .payload: "payload"
        case .link: "link"
        case .root: "root"
        case .unlock: "unlock"
        case .log: "log"
        default: "unknown"
        }
    }
}
