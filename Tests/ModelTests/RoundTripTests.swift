import Bytes
import TestSupport
import Testing
import WireTools

@testable import Wire

/// Properties of every message, tested on random ones; a failure names the seed that reproduces it.
@Suite struct RoundTripTests {
    @Test func `an encoded message decodes to itself and re-encodes to the same bytes`() throws {
        for type in Effort.cases(AllMessages.types) {
            var taken = 0
            // For strictly checked types, few random messages are valid.
            for seed in UInt64(0)..<4000 where try taken < 60 && roundTrip(type, seed) { taken += 1 }
            #expect(taken > 0, "no random \(type) is valid")
        }
    }

    /// Returns `false` if the random message was refused as invalid.
    private func roundTrip<M: Message>(_ type: M.Type, _ seed: UInt64) throws -> Bool {
        var generator = Generator(seed: seed)
        let message = generator.message(type)
        let encoded = message.encoded()
        #expect(encoded.count == message.encodedSize, "\(type) of seed \(seed)")
        do throws(WireError) {
            let decoded = try M.decode(encoded)
            #expect(decoded == message, "\(type) of seed \(seed)")
            #expect(decoded.encoded() == encoded, "\(type) of seed \(seed)")
            return true
        } catch {
            guard case .invalid = error.reason else { throw error }
            return false
        }
    }

    /// The encoder only borrows a message. A `Boxed` field that is shown without its underscore would get a new box.
    @Test func `a walk that reads a message leaves its memory as it was`() throws {
        func isUntouched<M: Message>(_ type: M.Type, _ seed: UInt64) throws -> Bool {
            var (generator, sizer) = (Generator(seed: seed), Sizer())
            var message = generator.message(type)
            let (kept, before) = (message, unsafe withUnsafeBytes(of: &message) { unsafe Array($0) })
            try message.fields(&sizer)
            return unsafe withUnsafeBytes(of: &message) { unsafe Array($0) } == before && kept == message
        }
        for type in AllMessages.types {
            for seed in UInt64(0)..<12 { #expect(try isUntouched(type, seed), "\(type) of seed \(seed)") }
        }
    }

    @Test func `truncation and flipped bits never trap, and accepted input has a canonical form`() throws {
        var accepted = 0
        for type in Effort.cases(AllMessages.types) {
            for seed in UInt64(0)..<2 { accepted += damage(type, seed) }
        }
        #expect(accepted > 0, "no damaged message was accepted")
    }

    /// Returns the number of damaged inputs that were accepted.
    private func damage<M: Message>(_ type: M.Type, _ seed: UInt64) -> Int {
        var generator = Generator(seed: seed)
        let whole = generator.message(type).encoded()
        var accepted = 0
        for end in 0..<min(whole.count, 300) where settle(type, whole.slice(0..<end), seed) { accepted += 1 }
        if whole.isEmpty { return accepted }
        for _ in 0..<300 {
            var array = whole.array
            array[generator.below(array.count)] ^= 1 << UInt8(generator.below(8))
            if settle(type, Bytes(array), seed) { accepted += 1 }
        }
        return accepted
    }

    /// Checks that a second round trip of `input` changes nothing; returns `false` if it does not decode.
    private func settle<M: Message>(_ type: M.Type, _ input: Bytes, _ seed: UInt64) -> Bool {
        guard let once = try? M.decode(input).encoded() else { return false }
        let twice = try? M.decode(once).encoded()
        if twice != once { Issue.record("\(type) of seed \(seed): \(Hex.text(input))") }
        return true
    }
}
