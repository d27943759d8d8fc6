import Meanings
import Model
import Queries
import Store

// Keeps a stack that was stopped on purpose from raising problems.
//
// A stopped stack has no running tasks, so its services are below their replicas and its database answers no driver.
// Nobody needs to be told that. Problems that only running tasks could cure are therefore omitted until the stack
// starts. Problems with data and access remain.

extension ProblemFinder {
    /// The problems of a service that don't count while it is stopped.
    private static let codesOfRunning: Set<ProblemCode?> = [
        .serviceBelowReplicas, .tasksKeepFailing, .serviceKeepsEnding, .serviceCannotRestart, .updatePaused, .jobFailed,
        .jobNotFinishing, .deployHeld,
    ]
    /// The problems of a secret that don't count while the server that its driver calls is stopped.
    private static let codesOfServer: Set<ProblemCode?> = [
        .rotationFailed, .rotationOverdue, .retireFailed, .loginServerAway, .loginUnchecked,
    ]

    /// Whether a problem exists only because a stack is stopped.
    func awaitsStart(_ problem: Problem) -> Bool {
        let id = problem.object?.id ?? ""
        if Self.codesOfRunning.contains(problem.knownCode) {
            return ServiceID(id).flatMap(store.service)?.isStopped == true
        }
        guard Self.codesOfServer.contains(problem.knownCode) else { return false }
        return SecretID(id).flatMap(store.secret).map(store.hasStoppedServer) == true
    }

    /// Whether a rollout waits for a stopped server to prepare its credential, or for a stopped service's deploy.
    func awaitsStart(_ rollout: Rollout) -> Bool {
        let secrets = rollout.steps.compactMap { store.secret($0.secretID) }
        let awaitsServer = rollout.state == .preparing && secrets.contains(where: store.hasStoppedServer)
        if awaitsServer { return true }
        return store.heldServices.compactMap(store.service).contains { $0.isStopped && $0.holdsBack(rollout) }
    }

    /// When the last stack that the rollout needs was started again, so that the time of the stop does not count as a
    /// stall. Zero: nothing that it needs was ever stopped.
    func lastStart(before rollout: Rollout) -> Timestamp {
        let ofServers = rollout.steps.compactMap { store.secret($0.secretID)?.rotation?.serverStarted }
        let held = store.heldServices.compactMap(store.service).filter { $0.holdsBack(rollout) }
        return (ofServers + held.compactMap(\.hold?.since)).max() ?? .zero
    }
}
