import Bytes
import NameService
import Testing

struct ResponderTests {
    private let responder = Responder(
        NameTable(
            zones: [
                .init(
                    name: "Front",
                    records: ["Web": [1], "both": [2], "BOTH": [2, 3], "idle": [], "many": Array(1...5000)],
                    pointers: [0x0A00_0001: "web.front", 0x0A00_0002: String(repeating: "x", count: 64)]),
                .init(name: "back", records: ["web": [9], "tasks.db": [4, 5, 6]]),
            ],
            clients: [
                .init(address: 0x0105, prefix: 24, zones: [0, 1], servers: ["::1"]),
                .init(address: 0x0102, zones: [1, 0]), .init(address: 0x0103, zones: [1], forwards: false),
            ]))

    private func decide(_ message: [UInt8], from source: UInt32 = 0x0101, isOverTCP: Bool = false, seed: UInt64 = 0)
        -> Responder.Decision
    {
        var chance = SplitMix(seed: seed)
        return responder.decide(message, from: source, isOverTCP: isOverTCP, using: &chance)
    }

    private func ask(_ message: [UInt8], from source: UInt32 = 0x0101, isOverTCP: Bool = false, seed: UInt64 = 0) throws
        -> Reply
    {
        var reply: Reply?
        if case .reply(let bytes) = decide(message, from: source, isOverTCP: isOverTCP, seed: seed) {
            reply = Reply(bytes: bytes)
        }
        return try #require(reply)
    }

    @Test func `an answer repeats the question as it was spelt, and has a TTL of 0`() throws {
        let header: [UInt8] = [0x12, 0x34, 0x85, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]
        let record: [UInt8] = [0xC0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 0, 0, 0, 1]
        #expect(try ask(question("wEB")).bytes == header + question("wEB")[12...] + record)
    }

    @Test func `the longest prefix selects the zones, and the first zone with the name answers`() throws {
        #expect(try ask(question("web"), from: 0x0102).answers == [[0, 0, 0, 9]])
        #expect(try ask(question("web.FRONT"), from: 0x0102).answers == [[0, 0, 0, 1]])
        #expect(try ask(question("tasks.db.back")).answers.count == 3)
        #expect(try ask(question("both")).answers.count == 2)
    }

    @Test func `addresses come in every order`() throws {
        #expect(Set(try (0..<60).map { try ask(question("tasks.db"), seed: $0).answers }).count == 6)
    }

    @Test(arguments: [
        question("web", type: 28), question("idle"), question("1.0.0.10.in-addr.arpa"),
        question("2.0.0.10.in-addr.arpa", type: 12),
    ])
    func `a known name without such a record has no error and no answer`(message: [UInt8]) throws {
        let reply = try ask(message)
        #expect(reply.code == 0 && reply.answers == [])
    }

    @Test func `an address has its name`() throws {
        #expect(try ask(question("1.0.0.10.IN-ADDR.arpa", type: 12)).answers == [Array("\u{3}web\u{5}front\0".utf8)])
    }

    @Test(arguments: ["example.test", "webfront", "front", "both.back", "9.0.0.10.in-addr.arpa", ""])
    func `other names are forwarded`(name: String) throws {
        #expect(decide(question(name)) == .forward(try Query(question(name), isOverTCP: false), servers: ["::1"]))
    }

    @Test func `only a record answers in the services' domain, and no other server is asked`() throws {
        let zone = NameTable.Zone(name: "internal", records: ["db.conclave": [1], "web.conclave.internal": [2]])
        let responder = Responder(NameTable(zones: [zone], clients: [.init(address: 7, zones: [0])]))
        var chance = SplitMix(seed: 0)
        let replies = ["WEB.conclave.internal", "db.conclave.internal"].compactMap { name -> Reply? in
            let decision = responder.decide(question(name), from: 7, isOverTCP: false, using: &chance)
            return if case .reply(let bytes) = decision { Reply(bytes: bytes) } else { nil }
        }
        #expect(replies.map(\.code) == [0, 3] && replies.first?.answers == [[0, 0, 0, 2]])
    }

    @Test func `an isolated task learns only its own names, and a stranger none`() throws {
        for name in ["example.test", "both", "web.front", "1.0.0.10.in-addr.arpa"] {
            #expect(try ask(question(name), from: 0x0103).code == 3)
        }
        #expect(try ask(question("web"), from: 0x0201).code == 5)
    }

    @Test(arguments: [(nil, false, 512), (100, false, 512), (900, false, 900), (4096, false, 1232), (nil, true, 65535)])
    func `a long answer fills the sender's size, and says that it is cut`(size: Int?, isOverTCP: Bool, limit: Int)
        throws
    {
        let reply = try ask(question("many", size: size), isOverTCP: isOverTCP)
        #expect(reply.isTruncated && (limit - 15...limit).contains(reply.bytes.count))
        #expect(Set(reply.answers).count == reply.answers.count && reply.bytes[11] == (size == nil ? 0 : 1))
    }

    @Test func `every part of a query is ignored or a format error`() throws {
        let whole = question("web", size: 1232)
        for count in 0..<12 { #expect(decide(Array(whole[..<count])) == .ignore) }
        for count in 12..<whole.count { #expect(try ask(Array(whole[..<count])).code == 1) }
    }

    @Test func `what is not a plain query is rejected`() throws {
        func changed(_ offset: Int, to byte: UInt8) -> [UInt8] {
            var message = question("web")
            message[offset] = byte
            return message
        }
        #expect(decide(changed(2, to: 0x81)) == .ignore)
        #expect(try ask(changed(2, to: 0x28)).code == 4)
        #expect(try ask(changed(5, to: 2)).code == 1 && ask(changed(12, to: 0xC0)).code == 1)
        #expect(try ask(question("web", size: 512, version: 1)).bytes.suffix(6) == [1, 0, 0, 0, 0, 0])
        let longest = String(repeating: "a.", count: 127)
        #expect(try ask(question(longest), from: 0x0103).code == 3 && ask(question("a" + longest)).code == 1)
    }

    @Test func `messages over TCP are put together from single bytes`() {
        var stream = MessageStream()
        let messages = [question("web"), [], question(String(repeating: "a.", count: 127))]
        #expect(messages.flatMap(MessageStream.framing).compactMap { stream.add([$0]) } == messages)
    }
}
