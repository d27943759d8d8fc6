import Meanings
import Model
import Platform

/// A task's own `/etc/resolv.conf`.
package enum TaskResolver {
    package static let path = "/etc/resolv.conf"

    /// The address at which a task asks for names; `nil`: it has no address in a network of the cluster.
    package static func server(of launch: TaskLaunch) -> IPv4Address? {
        launch.networks.first { $0.address != 0 }?.network?.subnet?.gateway
    }

    /// The file's text; `nil`: the task keeps the host's or the engine's.
    ///
    /// - Parameter host: the host's file, for the settings that the service does not give.
    package static func text(for launch: TaskLaunch, host: @autoclosure () -> String) -> String? {
        let given = launch.spec.program?.dns
        guard server(of: launch) != nil || given != nil else { return nil }
        let lines = host().split(separator: "\n").map { $0.split(whereSeparator: \.isWhitespace).map { String($0) } }
        func setting(_ key: String, _ own: [String]?) -> [String] {
            own?.isEmpty == false ? own ?? [] : lines.filter { $0.first == key }.flatMap { $0.dropFirst() }
        }
        let servers = server(of: launch).map { ["\($0)"] } ?? setting("nameserver", given?.normalisedServers)
        let search = setting("search", given?.search).filter { $0 != "." }
        var options = setting("options", given?.options)
        if server(of: launch) != nil, given?.options.contains(where: { $0.hasPrefix("ndots:") }) != true {
            // As in Docker: `db` is asked as it is, before any search domain can answer for it.
            options = options.filter { !$0.hasPrefix("ndots:") } + ["ndots:0"]
        }
        let words = servers.map { ["nameserver", $0] } + [["search"] + search, ["options"] + options]
        return words.filter { $0.count > 1 }.map { $0.joined(separator: " ") + "\n" }.joined()
    }
}
