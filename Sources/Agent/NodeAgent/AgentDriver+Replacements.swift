import Bytes
import Model
import Platform
import Worker

// MARK: - What shortens a task's replacement

extension AgentDriver {
    private static let idlePause = Duration.milliseconds(50)

    /// - Parameter last: how many connections the task had accepted when it was last looked at, and since when.
    func awaitIdle(_ id: TaskID, for quiet: Duration, last: (accepted: UInt64, since: Moment)? = nil) {
        guard !isShut, agent.isLeaving(id), let held = agent.task(id), runner(of: id).showsOpeners,
            let address = held.task.addresses.first.map({ IPv4Address($0.address) })
        else { return }
        let tables = SocketTables(of: held.status.pid, at: address, environment.files)
        environment.work.job {
            tables.readClients()
        } done: { [weak self] clients in
            guard let self, let clients else { return }
            let now = environment.time.now
            let since = last.flatMap { $0.accepted == clients.accepted ? $0.since : nil } ?? now
            guard clients.isBusy || clients.listens && now < since + quiet else { return stepAgent(.runner(id, .idle)) }
            environment.time.after(Self.idlePause) { [weak self] in
                self?.awaitIdle(id, for: quiet, last: (clients.accepted, since))
            }
        }
    }

    func readListeners(of id: TaskID, after pause: Duration) {
        guard pause == .zero else {
            environment.time.after(pause) { [weak self] in self?.readListeners(of: id, after: .zero) }
            return
        }
        guard !isShut, let held = agent.task(id), held.isLive else { return }
        guard runner(of: id).showsOpeners, let address = held.task.addresses.first.map({ IPv4Address($0.address) })
        else { return stepAgent(.runner(id, .listeners(nil))) }
        let tables = SocketTables(of: held.status.pid, at: address, environment.files)
        environment.work.job {
            tables.readListeningPorts()
        } done: { [weak self] ports in
            self?.stepAgent(.runner(id, .listeners(ports)))
        }
    }
}
