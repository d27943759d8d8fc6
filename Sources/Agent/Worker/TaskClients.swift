/// The clients of one network namespace's programs, according to the kernel's tables. Loopback does not count.
package struct TaskClients: Equatable, Sendable {
    /// Whether a program accepts TCP connections.
    package private(set) var listens = false
    /// Whether it has one, or takes datagrams, whose senders can't be seen.
    package private(set) var isBusy = false
    /// The TCP connections accepted so far.
    package private(set) var accepted: UInt64 = 0

    private static let (listening, timeWait, unconnected): (Substring, Substring, Substring) = ("0A", "06", "07")

    /// - Parameters:
    ///   - tcp: the texts of `tcp` and `tcp6` in `/proc/PID/net`; `udp` likewise.
    ///   - counters: that of `snmp`.
    package init(tcp: String, udp: String, counters: String) {
        let streams = Self.sockets(in: tcp)
        let ports = Set(streams.filter { $0.state == Self.listening }.map(\.port))
        listens = !ports.isEmpty
        isBusy =
            streams.contains { $0.state != Self.listening && $0.state != Self.timeWait && ports.contains($0.port) }
            || Self.sockets(in: udp).contains { $0.state == Self.unconnected }
        let rows = counters.split(separator: "\n").filter { $0.hasPrefix("Tcp:") }.map { $0.split(separator: " ") }
        let opens = zip(rows.first ?? [], rows.last ?? []).first { $0.0 == "PassiveOpens" }
        accepted = opens.flatMap { UInt64($0.1) } ?? 0
    }

    private static func sockets(in table: String) -> [(port: Substring, state: Substring)] {
        table.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ", maxSplits: 4)
            guard words.count > 3, case let local = words[1].split(separator: ":"), local.count == 2 else { return nil }
            return isLoopback(local[0]) ? nil : (local[1], words[3])
        }
    }

    /// The kernel prints an address as words of 32 bits in the processor's order, which is little-endian.
    private static func isLoopback(_ address: Substring) -> Bool {
        let isIPv4 = address.count == 8 || address.hasPrefix("0000000000000000FFFF0000")
        return isIPv4 ? address.hasSuffix("7F") : address == "00000000000000000000000001000000"
    }
}
