import Meanings
import Model
import Wire

/// Decides, for one connection, whether its cluster is too old for this client.
///
/// A leader drops the fields that it does not know, and reports a success. No request is adapted to a cluster below
/// `FeatureLevel.previous`, so such a cluster must not get any, except those that its upgrade needs.
///
/// A daemon of this release never serves such a cluster, and says so by the level that it names when it greets. Any other
/// daemon is asked for its status.
package struct OldClusterCheck {
    /// What to do next for a request that `applies(to:)`.
    package enum Step: Equatable {
        case awaitGreeting
        case ask(GetStatus)
        case pass
        case refuse(Failure)
    }

    /// From the daemon's handshake or `Welcome`; 0: it names none; `nil`: it has not greeted yet.
    private var daemonLevel: UInt32?
    /// A level never falls, so one good answer is enough. A refusal is not kept, since the level may rise.
    private var isSupported = false

    package init() {}

    /// Whether a request must wait for the check. The others let an operator look at an old cluster, unlock it, back it up,
    /// and deal with its nodes, which `conclave cluster up --upgrade` does too.
    package static func applies(to request: Request) -> Bool {
        // A task's gateway talks to the daemon of its own node, whose sockets may not even answer the question.
        guard request.task == .none, !request.actsOnDaemon else { return false }
        switch request.operation {
        case .getStatus, .logIn, .listNodes, .listServices, .changeNode, .deleteNode: return false
        case .createBackup, .noteBackup, .getUnlockKey: return false
        case .changeCluster(let change): return change != ChangeCluster { $0.seenUnlockEpoch = change.seenUnlockEpoch }
        default: return true
        }
    }

    /// Only the first greeting counts: a user gets a `Welcome` after the handshake.
    package mutating func daemonGreeted(level: UInt32) {
        guard daemonLevel == nil else { return }
        daemonLevel = level
        if level > FeatureLevel.previous { isSupported = true }
    }

    /// The daemon's own status is cheap, and needs no leader.
    package var firstStep: Step {
        isSupported ? .pass : daemonLevel == nil ? .awaitGreeting : .ask(GetStatus { $0.local = true })
    }

    package mutating func nextStep(after question: GetStatus, answeredBy status: ClusterStatus) -> Step {
        if status.level >= FeatureLevel.previous { isSupported = true }
        // A worker or a locked manager knows no level, and refuses the request by itself.
        guard !isSupported, status.role == .manager, !status.locked else { return .pass }
        // A manager that has just started may not have applied the entry that raised the level.
        guard !question.local else { return .ask(GetStatus()) }
        return refusal(of: status).map(Step.refuse) ?? .pass
    }

    /// What to do about the cluster that has this status; `nil`: it is not known to be too old.
    package func refusal(of status: ClusterStatus) -> Failure? {
        guard !isSupported, status.role == .manager, !status.locked, status.level < FeatureLevel.previous else {
            return nil
        }
        // A daemon that lists problems also names its level, unless its store is still empty.
        guard status.level > 0 || !status.listsProblems else { return nil }
        let actual = status.level > 0 ? "feature level \(status.level)" : "an early feature level"
        return Failure(
            .unimplemented, "this cluster is too old for this version of Conclave",
            why: "it works at \(actual), and this version needs level \(FeatureLevel.previous)",
            try: "conclave cluster up --upgrade, or use the programs of the cluster's own release; "
                + "the manual's page EarlierReleases.md has the steps")
    }
}
