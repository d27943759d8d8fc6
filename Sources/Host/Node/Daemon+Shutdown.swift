import NodeAgent
import Platform

extension Daemon {
    /// The time that a leader stays after its tasks' ends, to give their successors to other nodes. It may be the only
    /// manager.
    private static let successorTime = Duration.seconds(1)

    /// Stops the node's tasks because the host shuts down. The daemon serves on, until `stopDaemon`.
    package func stopTasksWithHost(_ done: @escaping () -> Void) {
        guard let agent else { return done() }
        agent.stopTasksWithHost { [self] in
            environment.time.after(leadership == nil ? .zero : Self.successorTime, done)
        }
    }
}
