import Bytes
import Glibc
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
        let (files, pid) = (environment.files, held.status.pid)
        environment.work.job {
            Self.readClients(of: pid, at: address, files)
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

    /// `nil`: the process is gone, has too many sockets, or is not in the network namespace that has the task's address.
    private static func readClients(of pid: UInt32, at address: IPv4Address, _ files: any Files) -> TaskClients? {
        func text(_ name: String) throws(SystemError) -> String {
            do {
                return String(decoding: try files.read("/proc/\(pid)/net/\(name)", limit: 1 << 20), as: UTF8.self)
            } catch {
                // A kernel may lack IPv6.
                guard name.hasSuffix("6"), error.code == ENOENT else { throw error }
                return ""
            }
        }
        guard (try? text("fib_trie"))?.contains("-- \(address)\n") == true else { return nil }
        return try? TaskClients(
            tcp: text("tcp") + text("tcp6"), udp: text("udp") + text("udp6"), counters: text("snmp"))
    }
}
