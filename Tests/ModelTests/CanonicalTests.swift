import Bytes
import TestSupport
import Testing
import Wire
import WireTools

/// The canonical encoding of `proto/README.md`, for every message: `encode(decode(b))` is a fixed point.
@Suite struct CanonicalTests {
    @Test func `fields in any order are re-encoded in canonical order`() throws {
        for type in Effort.cases(AllMessages.types) {
            var valid = 0
            for seed in UInt64(0)..<4000 where try valid < 40 && shuffle(type, seed) { valid += 1 }
            #expect(valid > 0, "no random \(type) is valid")
        }
    }

    /// Returns `false` if the random message is not valid.
    private func shuffle<M: Message>(_ type: M.Type, _ seed: UInt64) throws -> Bool {
        var generator = Generator(seed: seed)
        let canonical = generator.message(type).encoded()
        guard let decoded = try? M.decode(canonical) else { return false }
        let known = Set(MessageSchema(type).fields.map(\.number))
        var groups = WireField.all(of: canonical.array, known: known)
        for index in groups.indices.reversed() { groups.swapAt(index, generator.below(index + 1)) }
        let shuffled = Bytes(groups.flatMap { $0 })
        #expect(try M.decode(shuffled).encoded() == decoded.encoded(), "\(type) of seed \(seed)")
        return true
    }

    @Test func `every accepted input has one canonical form`() throws {
        var accepted = 0
        for type in Effort.cases(AllMessages.types) {
            for seed in UInt64(0)..<6 {
                var generator = Generator(seed: seed)
                let whole = generator.message(type).encoded().array
                for _ in 0..<60 {
                    let input = WireField.mutated(whole, &generator)
                    if settle(type, input, seed) { accepted += 1 }
                }
            }
        }
        #expect(accepted > 0, "no mutated message was accepted")
    }

    /// Checks that `input` has one canonical form; returns `false` if it does not decode.
    private func settle<M: Message>(_ type: M.Type, _ input: [UInt8], _ seed: UInt64) -> Bool {
        guard let once = try? M.decode(Bytes(input)).encoded() else { return false }
        let twice = try? M.decode(once).encoded()
        if twice != once { Issue.record("\(type) of seed \(seed): \(Hex.text(input))") }
        return true
    }

    @Test func `every message declares a policy for unknown fields, and follows it`() throws {
        for type in Effort.cases(AllMessages.types) { try meetNewer(type) }
    }

    /// Decodes a message with a field of a newer version in it.
    private func meetNewer<M: Message>(_ type: M.Type) throws {
        let policy = try #require(MessageSchema(type).unknown, "\(type) does not say it: see `Coder.dropUnknown`")
        // Number 19000 is never declared.
        let newer = Bytes([0xc2, 0xa3, 0x09, 3, 1, 2, 3])
        var valid = 0
        for seed in UInt64(0)..<4000 where valid < 5 {
            var generator = Generator(seed: seed)
            let known = generator.message(type).encoded()
            guard let plain = try? M.decode(known).encoded() else { continue }
            valid += 1
            let decoded = try M.decode(Bytes(newer.array + known.array)).encoded()
            let withNewer = Bytes(WireField.inserting(newer.array, before: 19_000, into: plain.array))
            #expect(decoded == (policy == .kept ? withNewer : plain), "\(type) of seed \(seed)")
        }
        #expect(valid > 0, "no random \(type) is valid")
    }
}

/// Fields of an encoded message, found without the decoder under test.
private enum WireField {
    /// The fields of one message, grouped by number in their original order; all unknown fields form one group.
    static func all(of message: [UInt8], known: Set<UInt32>) -> [[UInt8]] {
        var groups: [(number: UInt32, bytes: [UInt8])] = []
        for field in split(message) {
            let number = known.contains(field.number) ? field.number : 0
            if let index = groups.firstIndex(where: { $0.number == number }) {
                groups[index].bytes += message[field.range]
            } else {
                groups.append((number, Array(message[field.range])))
            }
        }
        return groups.map(\.bytes)
    }

    /// The message with `field` inserted before the first field numbered `number` or higher.
    static func inserting(_ field: [UInt8], before number: UInt32, into message: [UInt8]) -> [UInt8] {
        let offset = split(message).first { $0.number >= number }?.range.lowerBound ?? message.count
        return message[..<offset] + field + message[offset...]
    }

    /// The message with one mutation that decoders must tolerate.
    static func mutated(_ message: [UInt8], _ generator: inout Generator) -> [UInt8] {
        let fields = split(message)
        var result = message
        guard let field = fields.isEmpty ? nil : fields[generator.below(fields.count)] else { return [0x08, 0x01] }
        switch generator.below(6) {
        case 0:
            result.insert(contentsOf: message[field.range], at: fields[generator.below(fields.count)].range.lowerBound)
        case 1: result.removeSubrange(field.range)
        case 2: result[field.range.lowerBound] ^= UInt8(1 + generator.below(7))
        case 3: result.insert(contentsOf: overlong(message[field.range.lowerBound]), at: field.range.lowerBound)
        case 4: result += message[field.range]
        default: result[generator.below(result.count)] = UInt8(generator.below(256))
        }
        return result
    }

    /// An unknown varint of ten bytes whose tag, too, is longer than it need be.
    private static func overlong(_ byte: UInt8) -> [UInt8] {
        [0xf8, 0x87, 0x80, 0x00, byte | 0x80] + [UInt8](repeating: 0x80, count: 8) + [0x01]
    }

    private static func split(_ message: [UInt8]) -> [(number: UInt32, range: Range<Int>)] {
        var fields: [(number: UInt32, range: Range<Int>)] = []
        var offset = 0
        func varint() -> Int {
            var value = 0
            var shift = 0
            while true {
                let byte = message[offset]
                offset += 1
                value |= Int(byte & 0x7f) << shift
                shift += 7
                if byte < 0x80 { return value }
            }
        }
        while offset < message.count {
            let start = offset
            let tag = varint()
            switch tag & 7 {
            case 0: while message[offset] >= 0x80 { offset += 1 }; offset += 1
            case 1: offset += 8
            case 5: offset += 4
            default:
                let count = varint()
                offset += count
            }
            fields.append((UInt32(tag >> 3), start..<offset))
        }
        return fields
    }
}
