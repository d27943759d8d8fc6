import Bytes
import TestSupport
import Testing
import Wire

@Suite struct ProtobufVectors {
    static let types: [any Message.Type] = [
        VectorMessages.Scalars.self, VectorMessages.Optionals.self, VectorMessages.Packed.self,
        VectorMessages.Unpacked.self, VectorMessages.Maps.self, VectorMessages.Choice.self, VectorMessages.Node.self,
        VectorMessages.Empty.self, VectorMessages.Numbers.self, VectorMessages.Narrow.self,
        VectorMessages.Everything.self,
    ]

    @Test(arguments: ["valid.json", "malformed.json"])
    func `our codec accepts, refuses and writes the same bytes as other implementations`(_ file: String) throws {
        let cases = try VectorFiles.cases(file)
        #expect(!cases.isEmpty)
        for each in cases {
            let type = try #require(Self.types.first { $0.messageName == each.message }, "\(each.message)")
            try check(type, each)
        }
    }

    private func check<M: Message>(_ type: M.Type, _ each: VectorFiles.Case) throws {
        let input = Bytes(try #require(Hex.bytes(each.hex)))
        let isTaken = (each.advice ?? each.verdict) == "accept"
        let decoded: M
        do throws(WireError) {
            decoded = try M.decode(input)
        } catch {
            #expect(!isTaken, "\(each.name): \(error)")
            return
        }
        guard isTaken else {
            Issue.record("\(each.name) was taken")
            return
        }
        let encoded = decoded.encoded()
        let canonical = try #require(each.canonical, "\(each.name)")
        let others = each.canonical_others ?? []
        #expect(([canonical] + others).contains(Hex.text(encoded.array)), "\(each.name)")
        // Some implementations keep a map entry that contains an unknown field; others treat the whole entry as
        // unknown. We keep it, and the vector's JSON comes from the others, so it is not compared then.
        if others.isEmpty || Hex.text(encoded.array) != canonical {
            #expect(try JSONCoder.json(decoded) == each.json, "\(each.name)")
        }
        // The result is the same whether slices are views or copies.
        let copied = try unsafe input.withUnsafeBytes { try unsafe M.decode($0) }
        #expect(copied.encoded() == encoded, "\(each.name)")
    }

    @Test func `no prefix and no flipped bit of a vector traps`() throws {
        let cases = try VectorFiles.cases("valid.json").filter { $0.hex.count <= 300 }
        #expect(!cases.isEmpty)
        for each in cases {
            let type = try #require(Self.types.first { $0.messageName == each.message })
            mutate(type, try #require(Hex.bytes(each.hex)))
        }
    }

    private func mutate<M: Message>(_ type: M.Type, _ input: [UInt8]) {
        for count in 0..<input.count { _ = try? M.decode(Bytes(Array(input[..<count]))) }
        for bit in Effort.cases(0..<input.count * 8) {
            var array = input
            array[bit / 8] ^= 1 << UInt8(bit % 8)
            guard let once = try? M.decode(Bytes(array)).encoded() else { continue }
            #expect((try? M.decode(once).encoded()) == once, "\(M.messageName) \(Hex.text(array))")
        }
    }
}
