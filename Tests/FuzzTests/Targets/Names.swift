import Bytes
import Model
import NameService
import Networking

extension FuzzTarget {
    /// A task's DNS query and, after the bytes FF FE FD, what a server replies if the query is forwarded.
    static let dns = FuzzTarget(
        name: "dns", variants: 7,
        seeds: {
            let options: [UInt8] = [0, 0, 41, 16, 0, 0, 0, 0, 0, 0, 2, 7, 7]
            let questions: [(String, UInt8)] = [
                ("web", 1), ("Many.shop", 1), ("web", 28), ("2.0.0.10.in-addr.arpa", 12), ("example.test", 1),
            ]
            return questions.flatMap { name, type -> [Bytes] in
                var question = name.split(separator: ".").flatMap { [UInt8($0.utf8.count)] + Array($0.utf8) }
                question += [0, 0, type, 0, 1]
                let plain: [UInt8] = [1, 2, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0] + question
                let extended: [UInt8] = [1, 2, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1] + question + options
                let reply: [UInt8] = replyMark + [1, 2, 0x81, 0x80] + plain[4...]
                return [Bytes(plain + reply), Bytes(extended)]
            }
        },
        run: { (input) throws(Broken) in
            let parts = unsafe [UInt8](input).split(
                separator: replyMark, maxSplits: 1, omittingEmptySubsequences: false)
            let (message, serverReply) = (Array(parts.first ?? []), Array(parts.last ?? []))
            var chance = SplitMix(seed: 1)
            for (source, isOverTCP) in [(UInt32(1), false), (1, true), (2, false), (3, false)] {
                let reply: [UInt8]
                switch responder.decide(message, from: source, isOverTCP: isOverTCP, using: &chance) {
                case .ignore: continue
                case .reply(let bytes): reply = bytes
                case .forward(let query, _):
                    try Broken.unless(source == 1, "a query of an isolated or unknown source is forwarded")
                    reply = try forward(query, answeredBy: serverReply)
                }
                let limit = (try? Query(message, isOverTCP: isOverTCP))?.replyBytes ?? 512
                try Broken.unless(reply.count <= limit, "a reply of \(reply.count) bytes exceeds \(limit)")
                try Broken.unless(reply.prefix(2) == message.prefix(2), "a reply has another ID")
                let echo = responder.decide(reply, from: source, isOverTCP: isOverTCP, using: &chance)
                try Broken.unless(echo == .ignore, "a reply is answered")
            }
            var (stream, rest) = (MessageStream(), message[...])
            while stream.missingBytes <= rest.count {
                let piece = Array(rest.prefix(stream.missingBytes))
                rest = rest.dropFirst(piece.count)
                _ = stream.add(piece)
                try Broken.unless(stream.missingBytes > 0, "a stream asks for no bytes")
            }
        })

    private static let replyMark: [UInt8] = [0xFF, 0xFE, 0xFD]

    private static let responder = Responder(nameTable)

    private static let nameTable = NameTable(
        zones: [
            .init(
                name: "shop", records: ["web": [0x0A00_0002], "many": Array(1...90), "none": []],
                pointers: [0x0A00_0002: "web.shop"])
        ],
        clients: [.init(address: 1, zones: [0], servers: ["::1"]), .init(address: 2, zones: [0], forwards: false)])

    /// The one reply that the asker gets. The server is given the right ID, which no fuzzer would guess.
    private static func forward(_ query: Query, answeredBy serverReply: [UInt8]) throws(Broken) -> [UInt8] {
        var (forwarder, chance) = (Forwarder(), SplitMix(seed: 2))
        var effects = forwarder.step(.asked(exchange: 1, query, source: 1, servers: ["a"]), at: 0, using: &chance)
        guard case .ask(let attempt, _, let sent, _)? = effects.first else { throw Broken("no server is asked") }
        let received = Array(sent.prefix(2) + serverReply.dropFirst(2))
        effects += forwarder.step(.received(attempt, received), at: 1, using: &chance)
        effects += forwarder.step(.tick, at: 5000, using: &chance)
        var replies: [[UInt8]] = []
        for case .reply(_, let reply) in effects { replies.append(reply) }
        try Broken.unless(replies.count == 1 && forwarder.isIdle, "a query gets \(replies.count) replies")
        return replies[0]
    }

    /// The files that `conclave-net` reads and writes, and the listings of nft.
    static let networkFiles = FuzzTarget(
        name: "network-files", variants: 7,
        seeds: {
            let port = HeldPort(isUDP: true, port: 53, address: "fe80::1%eth0")
            return [
                nameTable.text, PortRequest(serial: 1, ports: [port, HeldPort(port: 80)]).text,
                PortStatus(serial: 1, refused: [port: 98]).text, "search a\nnameserver 10.0.0.1 # b\n",
                ProbeList(serial: 1, probes: [PathProbe(address: 1, port: 53)]).text,
                "table inet t {\nchain c {\ntype filter hook forward priority 0; policy drop;\niifname { \"a\", \"b*\" } accept\n}\n}",
            ].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let bytes = unsafe [UInt8](input)
            if let table = try? NameTable(parsing: bytes) {
                try Broken.unless((try? NameTable(parsing: table.text)) == table, "the names come back changed")
                _ = Responder(table)
            }
            if let request = try? PortRequest(parsing: bytes) {
                try Broken.unless((try? PortRequest(parsing: request.text)) == request, "the ports come back changed")
            }
            if let status = try? PortStatus(parsing: bytes) {
                try Broken.unless((try? PortStatus(parsing: status.text)) == status, "the status comes back changed")
            }
            if let list = try? ProbeList(parsing: bytes) {
                try Broken.unless(
                    (try? ProbeList(parsing: Array(list.text.utf8))) == list, "the probes come back changed")
            }
            let listing = String(decoding: bytes, as: UTF8.self)
            for chain in EngineChains(listing: listing).closedChains {
                let commands = (chain.fault(listing: listing, bridges: ["docker0"])?.advice ?? "").drop { $0 != ":" }
                try Broken.unless([0, 4].contains(commands.count { $0 == "'" }), "a chain's name ends a quotation")
            }
            try Broken.unless(PathProbe.answer(to: bytes).flatMap(PathProbe.answer) == nil, "an answer is answered")
            try Broken.unless(!HostResolvers.servers(in: bytes).contains(""), "a server has no address")
        })
}
