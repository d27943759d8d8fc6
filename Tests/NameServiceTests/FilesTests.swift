import NameService
import Testing

struct FilesTests {
    private static let table = NameTable(
        zones: [.init(name: "a b", records: ["web": [0x0A00_0002, 0x0A00_0003], "idle": []], pointers: [1: "web"])],
        clients: [.init(address: 0x0A00_0000, prefix: 24, zones: [0], forwards: false, servers: ["::1"])])

    @Test func `the texts stay as a running program of an earlier release reads them`() {
        #expect(
            Self.table.text == """
                conclave-names
                zone a%20b
                record idle
                record web 10.0.0.2 10.0.0.3
                pointer 0.0.0.1 web
                client 10.0.0.0 24 isolated
                search 0
                server ::1
                end

                """)
        let port = HeldPort(port: 80)
        #expect(PortRequest(serial: 7, ports: [port]).text == "conclave-ports\nserial 7\nport tcp 80 %\nend\n")
        #expect(
            PortStatus(serial: 7, refused: [port: 98]).text == "conclave-held\nserial 7\nrefused tcp 80 % 98\nend\n")
    }

    @Test(arguments: ["", "%", "%41", " ", "x\nend\n", "\r\n", "\0", "é€😀", "end"])
    func `any text comes back from a file`(text: String) throws {
        let table = NameTable(
            zones: [.init(name: text, records: [text: [.max]], pointers: [0: text])], clients: [.init(servers: [text])])
        #expect(try NameTable(parsing: table.text) == table)
        let port = HeldPort(isUDP: true, port: .max, address: text)
        let (request, status) = (PortRequest(serial: .max, ports: [port]), PortStatus(serial: 1, refused: [port: 98]))
        #expect(try PortRequest(parsing: request.text) == request && PortStatus(parsing: status.text) == status)
    }

    @Test func `no part of a file is taken for the whole`() {
        let bytes = Array(Self.table.text.utf8)
        for count in bytes.indices {
            #expect(throws: TableError.self) { try NameTable(parsing: Array(bytes[..<count])) }
        }
        #expect(throws: TableError.self) { try PortRequest(parsing: bytes) }
    }

    @Test(arguments: [
        "record a", "search 0", "client 1.2.3.4 33 forwards", "client 1.2.3.256 8 forwards", "client 1.2.3 8 forwards",
        "client 1.2.3.04 8 forwards", "client 1.2.3.4 8 maybe", "client 1.2.3.4 8 forwards\nsearch 0", "zone a%4",
    ])
    func `a malformed line is refused`(line: String) {
        #expect(throws: TableError.self) { try NameTable(parsing: "conclave-names\n\(line)\nend\n") }
    }

    @Test func `what a later release adds is skipped`() throws {
        let read = try NameTable(parsing: "conclave-names 2\nnovelty 1\nzone a b\nend\n")
        #expect(read == NameTable(zones: [.init(name: "a")]))
    }

    @Test func `the host's resolvers are read in order`() {
        let file = "# nameserver 1\nsearch x\nnameserver\t127.0.0.53#a\r\nnameserver\nnameserver fe80::1%eth0 ; b"
        #expect(HostResolvers.servers(in: Array(file.utf8)) == ["127.0.0.53", "fe80::1%eth0"])
    }
}
