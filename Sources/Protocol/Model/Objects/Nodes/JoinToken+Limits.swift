extension JoinToken {
    /// The secret ID to which the token's envelope is bound: its handle.
    package var secretID: SecretID { SecretID(reusing: handle) }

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
