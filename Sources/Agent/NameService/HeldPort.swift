/// A published port, which `conclave-net ports` keeps from other programs on the host.
package struct HeldPort: Hashable, Comparable, Sendable {
    package var isUDP: Bool
    package var port: UInt16
    /// One IPv4 or IPv6 address; empty: all addresses.
    package var address: String

    package init(isUDP: Bool = false, port: UInt16 = 0, address: String = "") {
        self.isUDP = isUDP
        self.port = port
        self.address = address
    }

    package static func < (left: HeldPort, right: HeldPort) -> Bool {
        (left.port, left.isUDP ? 1 : 0, left.address) < (right.port, right.isUDP ? 1 : 0, right.address)
    }

    fileprivate var words: String { "\(isUDP ? "udp" : "tcp") \(port) \(TableLine.word(for: address))" }

    fileprivate init(taking line: inout TableLine) throws(TableError) {
        self.init(
            isUDP: try line.takeChoice("udp", or: "tcp"), port: try line.takeNumber(), address: try line.takeText())
    }
}

/// All the ports that a node should hold. The daemon writes it to the file `ports`.
package struct PortRequest: Equatable, Sendable {
    /// Comes back in the status that answers this request.
    package var serial: UInt64
    package var ports: [HeldPort]

    private static let heading = "conclave-ports"

    package init(serial: UInt64 = 0, ports: [HeldPort] = []) {
        self.serial = serial
        self.ports = ports
    }

    package var text: String {
        "\(Self.heading)\nserial \(serial)\n" + ports.map { "port \($0.words)\n" }.joined() + "end\n"
    }

    package init(parsing text: String) throws(TableError) { try self.init(parsing: Array(text.utf8)) }

    package init(parsing bytes: [UInt8]) throws(TableError) {
        var request = PortRequest()
        try TableLine.read(bytes, heading: Self.heading) { (keyword, line) throws(TableError) in
            if keyword == "serial" { request.serial = try line.takeNumber() }
            if keyword == "port" { request.ports.append(try HeldPort(taking: &line)) }
        }
        self = request
    }
}

/// The result of a `PortRequest`. `conclave-net ports` writes it to the file `status/held`.
package struct PortStatus: Equatable, Sendable {
    package var serial: UInt64
    /// The `errno` of each port that is not held. The request's other ports are held.
    package var refused: [HeldPort: Int32]

    private static let heading = "conclave-held"

    package init(serial: UInt64 = 0, refused: [HeldPort: Int32] = [:]) {
        self.serial = serial
        self.refused = refused
    }

    package var text: String {
        let lines = refused.sorted { $0.key < $1.key }.map { "refused \($0.key.words) \($0.value)\n" }
        return "\(Self.heading)\nserial \(serial)\n" + lines.joined() + "end\n"
    }

    package init(parsing text: String) throws(TableError) { try self.init(parsing: Array(text.utf8)) }

    package init(parsing bytes: [UInt8]) throws(TableError) {
        var status = PortStatus()
        try TableLine.read(bytes, heading: Self.heading) { (keyword, line) throws(TableError) in
            if keyword == "serial" { status.serial = try line.takeNumber() }
            if keyword == "refused" {
                let port = try HeldPort(taking: &line)
                status.refused[port] = try line.takeNumber() as Int32
            }
        }
        self = status
    }
}
