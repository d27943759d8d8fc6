import Model

/// A node's side of `swarm leave`. A manager first asks the others to remove it from the quorum.
///
///     staying ──asked──▶ resigning ──removed, or forced──▶ (the node stops)
///        ▲──refused─────────┘
package struct Leave {
    /// The part that a node plays in its cluster.
    package enum NodeRole {
        case worker, manager, lastManager
    }

    package enum Event {
        /// `losesValues`: the manager's state has values that exist nowhere else, and the user has not given them up.
        case asked(NodeRole, force: Bool, losesValues: Bool = false)
        /// The answer to `resign`; `nil`: the others have removed this manager.
        case resigned(Failure?)
    }

    package enum Effect: Equatable {
        /// Asks the leader to remove this manager from the quorum.
        case resign(within: Duration)
        /// Logs that the manager leaves although its resignation failed, for this reason.
        case warnOfQuorum(String)
        /// Stops the node, removes its state, and answers the user.
        case stopNode
        /// Answers the user; the node stays.
        case refuse(Failure)
    }

    private enum State {
        case staying
        case resigning(force: Bool, losesValues: Bool)
    }

    /// How long a leaving manager waits for the others to remove it from the quorum.
    private static let timeout = Duration.seconds(10)
    private static let forcedTimeout = Duration.seconds(3)

    private let recovery: String
    private var state = State.staying

    /// - Parameter recovery: the advice on how this manager can continue alone.
    package init(recovery: String) { self.recovery = recovery }

    /// Whether the others are being asked; the demotion that follows is then not to be carried out here.
    package var isResigning: Bool { if case .resigning = state { true } else { false } }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event) -> [Effect] {
        switch (state, event) {
        case (.staying, .asked(.worker, _, _)): return [.stopNode]
        case (.staying, .asked(.lastManager, force: true, let losesValues)):
            return losesValues ? [.refuse(Self.onlyCopyRefusal)] : [.stopNode]
        case (.staying, .asked(.lastManager, force: false, _)): return [.refuse(Self.lastManagerRefusal)]
        case (.staying, .asked(.manager, let force, let losesValues)):
            state = .resigning(force: force, losesValues: losesValues)
            return [.resign(within: force ? Self.forcedTimeout : Self.timeout)]
        case (.resigning, .asked): return [.refuse(Failure(.conflict, "This node is leaving its swarm already"))]
        case (.resigning(let force, let losesValues), .resigned(let failure)):
            state = .staying
            guard let failure else { return [.stopNode] }
            guard force else { return [.refuse(unsafeRefusal(failure))] }
            // The others may be lost for good, so this manager counts as the last.
            return losesValues ? [.refuse(Self.onlyCopyRefusal)] : [.warnOfQuorum(failure.message), .stopNode]
        case (.staying, .resigned): preconditionFailure("a leave's driver is out of step")
        }
    }

    private static var lastManagerRefusal: Failure {
        Failure(
            .conflict,
            "You are attempting to leave the swarm on a node that is participating as a manager. Removing the last "
                + "manager erases all current state of the swarm. Use `--force` to ignore this message."
        ).because(.lastManager)
    }

    private static var onlyCopyRefusal: Failure {
        Failure(
            .conflict, "this manager has not left, since its state may have the only copy of some values",
            why: "the cluster has generated or taken over values, or has data keys, that no backup is known to have",
            try:
                "conclave backup create FILE, then this command again. Without a leader, that needs --stale, and is not "
                + "recorded. Once the values are safe, or to give them up: conclave swarm leave --force --discard")
    }

    private func unsafeRefusal(_ failure: Failure) -> Failure {
        var refusal = failure
        refusal.code = .conflict
        refusal.message = "this manager can't leave safely: \(failure.message)"
        guard failure.code == .unavailable else { return refusal }
        refusal.why =
            "too few managers answer, though they may still act on the request later. If they have removed this "
            + "manager already, \"conclave swarm leave --force\" is right"
        refusal.advice =
            "again when more than half of the managers are online. If they are lost for good, continue "
            + "with this manager's state: \(recovery). \"conclave swarm leave --force\" erases that state"
        return refusal
    }
}
