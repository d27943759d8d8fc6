import Bytes
import Model
import Testing

@Suite struct IDTests {
    @Test func `an ID's text is its number in base 36, and reads back`() {
        var generator = SplitMix(seed: 7)
        let edges: [UInt128] = [0, 35, 36, 4_738_381_338_321_616_895, 4_738_381_338_321_616_896, 1 << 64, .max]
        let random = (0..<200).map { UInt128.random(in: 0 ... .max, using: &generator) >> ($0 % 128) }
        for number in edges + random {
            let id = TaskID(high: UInt64(number >> 64), low: UInt64(truncatingIfNeeded: number))
            let digits = String(number, radix: 36)
            #expect(id.description == String(repeating: "0", count: 25 - digits.count) + digits)
            #expect(TaskID(id.description) == id)
        }
    }
}
