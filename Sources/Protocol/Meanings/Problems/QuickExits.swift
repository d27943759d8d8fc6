import Model

/// Notices a set-up task that is repeated for ever by mistake.
///
/// Compose runs a service without `restart` once, while Swarm and Conclave start it again whenever it exits. So a task
/// that seeds a database and exits with 0 runs again and again, and nothing about that fails. The leader and the command
/// line share these rules, so that both warn of the same services.
package enum QuickExits {
    /// A program that has run for longer is taken for a server.
    package static let longestRunMilliseconds: UInt64 = 10 * 60_000
    /// Exits that lie further apart are not in a row: this is the longest run, and the longest restart delay.
    package static let longestGapMilliseconds = longestRunMilliseconds + 5 * 60_000

    /// The two ways to end the repetitions, or the reports about them.
    package static func advice(for service: Service) -> String {
        let update = "conclave service update --restart-condition"
        let isInStack = service.meta?.stack.isEmpty == false
        let file = isInStack ? "; in its stack file, that is restart: \"no\", or restart: always" : ""
        return "to run it once: \(update) none \(service.name); if it is meant to repeat: "
            + "\(update) any --detach \(service.name)" + file
    }

    /// How many of a position's latest ends were quick exits of the service's present spec.
    ///
    /// - Parameter tasks: those of one position, newest first.
    package static func count(among tasks: [StoredTask], of service: Service, at time: Timestamp) -> Int {
        let ends = tasks.filter { $0.isQuickExit || $0.interruptsQuickExits }
        guard let latest = ends.first?.status?.since, time < latest.adding(milliseconds: longestGapMilliseconds) else {
            return 0
        }
        return ends.prefix { $0.isQuickExit && service.isRun(by: $0, $0.status) }.count
    }
}

extension Service {
    /// Whether its tasks are restarted only because that is the default. Whoever sets a delay or a limit expects restarts.
    package var restartsByDefault: Bool {
        kind == .service && spec?.task?.restart ?? RestartPolicy() == RestartPolicy()
    }
}

extension StoredTask {
    /// Whether the task's program has exited with 0, unasked and within `QuickExits.longestRunMilliseconds`.
    package var isQuickExit: Bool { state == .complete && !hasRunLong }

    /// Whether the task's end shows that its program is no quick job. A stop for a drain or a rotation shows nothing.
    package var interruptsQuickExits: Bool {
        guard hasEnded, let status else { return false }
        let hasFailed = state == .failed && status.exitCode ?? -1 != -1
        // A task that only waited for a long time, and never started, is no server.
        let hasStarted = state == .complete || status.started != .zero
        let hasServed = hasStarted && hasRunLong
        return hasFailed || hasServed
    }

    /// The leader may never have seen the task run, and then its earliest start stands in.
    private var hasRunLong: Bool {
        guard let status else { return false }
        let start = status.started == .zero ? max(meta?.created ?? .zero, startAfter) : status.started
        return start.adding(milliseconds: QuickExits.longestRunMilliseconds) < status.since
    }
}
