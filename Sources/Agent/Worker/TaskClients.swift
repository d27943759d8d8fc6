import Text

/// The clients of one network namespace's programs, according to the kernel's tables. Loopback does not count.
package struct TaskClients: Equatable, Sendable {
    /// The ports on which a program accepts TCP connections.
    package let ports: Set<UInt16>
    /// Whether it has one, or takes datagrams, whose senders can't be seen.
    package private(set) var isBusy = false
    /// The TCP connections accepted so far.
    package private(set) var accepted: UInt64 = 0

    package var listens: Bool { !ports.isEmpty }

    /// - Parameters:
    ///   - tcp: the texts of `tcp` and `tcp6` in `/proc/PID/net`; `udp` likewise.
    ///   - counters: that of `snmp`.
    package init(tcp: String, udp: String, counters: String) {
        let streams = SocketLine.all(in: tcp).filter { !$0.isLoopback }
        let ports = Set(streams.filter { $0.state == SocketLine.listening }.map(\.port))
        self.ports = ports
        let idle = [SocketLine.listening, SocketLine.timeWait]
        isBusy =
            streams.contains { !idle.contains($0.state) && ports.contains($0.port) }
            || SocketLine.all(in: udp).contains { $0.state == SocketLine.unconnected && !$0.isLoopback }
        let rows = counters.split(separator: "\n").filter { $0.hasPrefix("Tcp:") }.map { $0.split(separator: " ") }
        let opens = zip(rows.first ?? [], rows.last ?? []).first { $0.0 == "PassiveOpens" }
        accepted = opens.flatMap { UInt64($0.1) } ?? 0
    }
}
