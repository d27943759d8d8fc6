import Model

extension [PortConfig] {
    /// The ports as Docker's tables show them, with neighbours joined: `*:80->80/tcp`, `*:8000-8009->9000-9009/tcp`.
    package var dockerWords: [String] {
        var ranges: [PortRange] = []
        for port in sorted(by: {
            ($0.protocolName, $0.address, $0.published) < ($1.protocolName, $1.address, $1.published)
        }) {
            if ranges.last?.isContinued(by: port) == true {
                ranges[ranges.count - 1].last = port
            } else {
                ranges.append(PortRange(first: port, last: port))
            }
        }
        return ranges.map(\.text)
    }
}

/// Consecutive published ports that lead to one port of the task, or to consecutive ones.
private struct PortRange {
    var first: PortConfig
    var last: PortConfig

    func isContinued(by port: PortConfig) -> Bool {
        guard port.isUDP == last.isUDP, port.address == last.address, port.published == last.published &+ 1 else {
            return false
        }
        let isParallel = last.target &- first.target == last.published &- first.published
        return port.target == last.target && last.target == first.target
            || port.target == last.target &+ 1 && isParallel
    }

    var text: String {
        func span(_ low: UInt32, _ high: UInt32) -> String { low == high ? "\(low)" : "\(low)-\(high)" }
        let host = first.address.isEmpty ? "*" : first.address.contains(":") ? "[\(first.address)]" : first.address
        return
            "\(host):\(span(first.published, last.published))->\(span(first.target, last.target))/\(first.protocolName)"
    }
}
