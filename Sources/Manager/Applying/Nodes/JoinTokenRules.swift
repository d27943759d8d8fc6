import Bytes
import Model
import Store

/// Keeps the tokens with which hosts join the cluster.
///
/// Each role has one *standing* token, which works until it is rotated. A *limited* token is an additional one, for
/// example for a number of uses or for some time. The last tokens that have ended are remembered, so that a joiner can
/// be told why it is refused.
enum JoinTokenRules {
    /// Adds a limited token, or replaces a role's standing token and revokes its limited ones.
    static func rotateToken(_ command: RotateToken, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var cluster = tx.store.cluster, var token = command.token,
            token.role == .worker || token.role == .manager,
            token.handle != .none, token.publicKey.count == 32
        else {
            throw Failure(
                .invalid, "the new join token is malformed: it lacks its role, its identifier or its 32-byte key")
        }
        guard !tx.sealed.isEmpty || !token.sealed.isEmpty else {
            throw Failure(.invalid, "the new join token is malformed: it lacks its encrypted secret")
        }
        if !tx.sealed.isEmpty { token.sealed = tx.sealed.copied() }
        if token.limited {
            guard
                cluster.tokens.count(where: { $0.limited && $0.refusal(at: tx.time) == nil })
                    < StoreLimits.limitedTokens
            else {
                throw Failure(
                    .conflict, "a cluster can have at most \(StoreLimits.limitedTokens) limited tokens",
                    try: "conclave swarm join-token --rotate revokes all tokens of a role")
            }
        } else if cluster.keyState == nil {
            cluster.tokens.removeAll { $0.role == token.role }
        } else if cluster.standingToken(token.role) != nil {
            cluster.rotateTokens { $0.role == token.role }
        }
        if !tx.earlier.lacksRevocationIndex, !token.limited,
            cluster.tokens.contains(where: { $0.role == token.role })
        {
            cluster.revoked = tx.index
        }
        cluster.tokens.append(token)
        let ended = cluster.tokens.filter { $0.refusal(at: tx.time) != nil }
        let forgotten = ended.dropLast(StoreLimits.endedTokens).map(\.handle)
        cluster.tokens.removeAll { forgotten.contains($0.handle) }
        tx.put(cluster)
        return token.limited ? tx.success(token.handle) : tx.success(cluster.id)
    }

    /// Throws the reason why a token admits no further node.
    static func checkToken(_ handle: Handle, at time: Timestamp, _ store: ReplicatedStore) throws(Failure) {
        guard let token = store.cluster?.tokens.first(where: { $0.handle == handle }) else {
            throw Failure(.denied, "A valid join token is necessary to join this cluster").because(.invalidToken)
        }
        if let refusal = token.refusal(at: time) { throw refusal }
    }

    /// Counts one use of a token that has a number of uses.
    static func spendToken(_ handle: Handle, _ tx: inout Transaction) {
        guard let offset = tx.store.cluster?.tokens.firstIndex(where: { $0.handle == handle }),
            let uses = tx.store.cluster?.tokens[offset].uses, uses > 0
        else { return }
        tx.cluster?.tokens[offset].uses = uses - 1
    }
}

extension Cluster {
    /// Revokes tokens; the leader creates new standing ones.
    mutating func rotateTokens(where isEnding: (JoinToken) -> Bool) {
        for offset in tokens.indices where isEnding(tokens[offset]) { tokens[offset].rotated = true }
    }
}
