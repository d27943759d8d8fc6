import Bytes

/// All that a node's responder knows: the names of each network, and who may ask for them.
///
/// The daemon writes it to the file `names`, which `conclave-net names` follows. Addresses are IPv4, in the host's byte
/// order. Equal tables have equal texts.
package struct NameTable: Equatable, Sendable {
    /// The names of one network. Case is ignored, and `NAME.ZONE` resolves like `NAME`.
    package struct Zone: Equatable, Sendable {
        package var name: String
        /// A name without addresses is known all the same: its answer is empty, and it is not forwarded.
        package var records: [String: [UInt32]]
        /// The names of addresses, for reverse queries.
        package var pointers: [UInt32: String]

        package init(name: String = "", records: [String: [UInt32]] = [:], pointers: [UInt32: String] = [:]) {
            self.name = name
            self.records = records
            self.pointers = pointers
        }
    }

    /// The senders of queries in one subnet. The longest prefix that matches a query's source wins.
    package struct Client: Equatable, Sendable {
        package var address: UInt32
        /// At most 32.
        package var prefix: UInt32
        /// Indexes into the table's zones, in the order of the search.
        package var zones: [Int]
        /// Whether other names go on to resolvers. If not, they do not exist.
        package var forwards: Bool
        /// The IPv4 or IPv6 addresses of the resolvers; empty: the host's.
        package var servers: [String]

        package init(
            address: UInt32 = 0, prefix: UInt32 = 32, zones: [Int] = [], forwards: Bool = true, servers: [String] = []
        ) {
            self.address = address
            self.prefix = prefix
            self.zones = zones
            self.forwards = forwards
            self.servers = servers
        }
    }

    package var zones: [Zone]
    package var clients: [Client]

    package init(zones: [Zone] = [], clients: [Client] = []) {
        self.zones = zones
        self.clients = clients
    }
}

// MARK: - The file

extension NameTable {
    private static let heading = "conclave-names"

    package var text: String {
        var text = Self.heading + "\n"
        for zone in zones {
            text += "zone \(TableLine.word(for: zone.name))\n"
            for (name, addresses) in zone.records.sorted(by: { $0.key < $1.key }) {
                text += "record \(TableLine.word(for: name))"
                for address in addresses { text += " " + DottedQuad.text(of: address) }
                text += "\n"
            }
            for (address, name) in zone.pointers.sorted(by: { $0.key < $1.key }) {
                text += "pointer \(DottedQuad.text(of: address)) \(TableLine.word(for: name))\n"
            }
        }
        for client in clients {
            let reach = client.forwards ? "forwards" : "isolated"
            text += "client \(DottedQuad.text(of: client.address)) \(client.prefix) \(reach)\n"
            for zone in client.zones { text += "search \(zone)\n" }
            for server in client.servers { text += "server \(TableLine.word(for: server))\n" }
        }
        return text + "end\n"
    }

    package init(parsing text: String) throws(TableError) { try self.init(parsing: Array(text.utf8)) }

    package init(parsing bytes: [UInt8]) throws(TableError) {
        var table = NameTable()
        try TableLine.read(bytes, heading: Self.heading) { (keyword, line) throws(TableError) in
            try table.add(keyword, &line)
        }
        self = table
    }

    private mutating func add(_ keyword: String, _ line: inout TableLine) throws(TableError) {
        switch keyword {
        case "zone":
            zones.append(Zone(name: try line.takeText()))
        case "record":
            guard !zones.isEmpty else { throw line.error("a record comes before any zone") }
            let name = try line.takeText()
            var addresses: [UInt32] = []
            while line.hasWord { addresses.append(try line.takeAddress()) }
            zones[zones.count - 1].records[name] = addresses
        case "pointer":
            guard !zones.isEmpty else { throw line.error("a pointer comes before any zone") }
            let address = try line.takeAddress()
            zones[zones.count - 1].pointers[address] = try line.takeText()
        case "client":
            let client = Client(
                address: try line.takeAddress(), prefix: try line.takeNumber(),
                forwards: try line.takeChoice("forwards", or: "isolated"))
            guard client.prefix <= 32 else { throw line.error("a prefix is longer than 32 bits") }
            clients.append(client)
        case "search":
            guard !clients.isEmpty else { throw line.error("a search comes before any client") }
            let zone: Int = try line.takeNumber()
            guard zones.indices.contains(zone) else { throw line.error("there is no zone \(zone)") }
            clients[clients.count - 1].zones.append(zone)
        case "server":
            guard !clients.isEmpty else { throw line.error("a server comes before any client") }
            clients[clients.count - 1].servers.append(try line.takeText())
        default:
            break
        }
    }
}
