import Meanings
import Model

/// The life of one task's gateway. Its *keeper* is the process that holds the task's socket.
///
///     new ──chosen──▶ [asking ──no swarm──▶] starting ──ready──▶ serving ──keeper lost──▶ lost
///      └──────────────────┴─────────────────────┴──▶ absent: refused, or the engine's own socket
///     new ──adopted──▶ serving | lost
///
/// A mounted socket can't get a new listener. So a task whose keeper is lost is stopped, and counts as failed.
package struct GatewayLifecycle {
    package enum Event: Equatable {
        case chosen(SocketChoice)
        case engineAnswered(isInSwarm: Bool)
        case keeperReady
        case keeperFailed(String)
        /// The keeper has ended, and not because its task has.
        case keeperLost
        /// An earlier daemon has started the keeper.
        case adopted(isLost: Bool)
        case task(TaskEvent)
        case cleanUp
    }

    package enum Effect: Equatable {
        case askEngine(String)
        case startKeeper(engine: String?)
        /// The three outcomes of the preparation, of which exactly one is delivered.
        case mountGateway
        case mountEngine(String)
        case refuse(String)
        /// The task should have had a gateway, and gets the engine's socket for this reason.
        case noteBlindness(String)
        /// Has the keeper end with this process, also when no daemon runs.
        case tieKeeper(pid: Int32)
        case removeKeeper
        case stopTask
        case report(TaskEvent)
    }

    private enum State: Equatable {
        case new, serving, lost, absent
        case asking(engine: String)
        case starting(engine: String?)
    }

    package static let lossReason = "the task's Docker socket stopped working: its gateway was killed, or kept crashing"

    package static let swarmReason = "the engine is in a swarm, and the service was created before 0.10.0"

    private let keepsSwarm: Bool
    private var state = State.new
    private var taskRuns = false

    /// - Parameter keepsSwarm: as in `TaskLaunch`.
    package init(keepsSwarm: Bool) { self.keepsSwarm = keepsSwarm }

    package mutating func step(_ event: Event) -> [Effect] {
        switch (state, event) {
        case (.new, .chosen(.cluster)): return enter(.starting(engine: nil), .startKeeper(engine: nil))
        case (.new, .chosen(.clusterAndEngine(let path))) where keepsSwarm:
            return enter(.asking(engine: path), .askEngine(path))
        case (.new, .chosen(.engine(let path))): return enter(.absent, .mountEngine(path))
        case (.asking(let path), .engineAnswered(isInSwarm: true)):
            return enter(.absent, .noteBlindness(Self.swarmReason), .mountEngine(path))
        case (.new, .chosen(.refused(let reason))): return enter(.absent, .refuse(reason))
        case (.new, .adopted(let isLost)): return enter(isLost ? .lost : .serving)
        case (.new, .chosen(.clusterAndEngine(let path))), (.asking(let path), .engineAnswered(isInSwarm: false)):
            return enter(.starting(engine: path), .startKeeper(engine: path))
        case (.starting, .keeperReady): return enter(.serving, .mountGateway)
        case (.starting(engine: nil), .keeperFailed(let reason)):
            return enter(.absent, .removeKeeper, .refuse("the task's Docker socket can't be served: \(reason)"))
        case (.starting(let path?), .keeperFailed(let reason)):
            return enter(.absent, .removeKeeper, .noteBlindness(reason), .mountEngine(path))
        case (.serving, .keeperLost): return taskRuns ? enter(.lost, .stopTask) : enter(.lost)
        case (_, .task(let event)): return followTask(event)
        case (.new, .cleanUp), (.asking, .cleanUp), (.starting, .cleanUp):
            return enter(.absent, .removeKeeper, .refuse("the task has ended"))
        case (.serving, .cleanUp), (.lost, .cleanUp), (.absent, .cleanUp): return enter(.absent, .removeKeeper)
        // An answer may come after the cleanup.
        case (_, .chosen), (_, .adopted), (_, .engineAnswered), (_, .keeperReady), (_, .keeperFailed), (_, .keeperLost):
            return []
        }
    }

    private mutating func followTask(_ event: TaskEvent) -> [Effect] {
        switch event {
        case .started(let pid):
            taskRuns = true
            if state == .lost { return [.report(event), .stopTask] }
            return (state == .serving ? [.tieKeeper(pid: pid)] : []) + [.report(event)]
        case .ended(let code, _) where state == .lost && taskRuns:
            taskRuns = false
            // A program that stops gracefully must be replaced under `on-failure` too.
            return [.report(.ended(code: code == 0 ? -1 : code, reason: Fault(text: Self.lossReason)))]
        case .ended, .failed:
            taskRuns = false
            return [.report(event)]
        }
    }

    private mutating func enter(_ next: State, _ effects: Effect...) -> [Effect] {
        state = next
        return effects
    }
}
