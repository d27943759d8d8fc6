import Wire

/// The neighbours of an input: each differs from it by one small edit.
///
/// libFuzzer scans all coverage counters after each input, which takes longer than decoding a message. So an input is
/// run together with its variants, and they share one scan. A variant's number alone determines the edit, so an input
/// that was kept for a variant's coverage still has that coverage after a mutation elsewhere.
struct Variants {
    private static let edges: [UInt8] = [0, 1, 8, 0x0a, 0x7f, 0x80, 0xff]

    /// Variant `number` of `input`, in a buffer of exactly its size.
    static func variant(_ number: Int, of input: UnsafeRawBufferPointer) -> [UInt8] {
        var generator = Generator(seed: UInt64(number))
        let offset = generator.below(input.count)
        let before = unsafe input[..<offset]
        let behind = unsafe input[min(offset + 1, input.count)...]
        switch number % 4 {
        case 0:
            return unsafe joined(before, [(input.isEmpty ? 0 : input[offset]) ^ 1 << UInt8(generator.below(8))], behind)
        case 1: return unsafe joined(before, [edges[generator.below(edges.count)]], behind)
        case 2: return unsafe joined(before, [], behind)
        default:
            let length = min(1 + generator.below(8), input.count - offset)
            return unsafe joined(
                input[..<(offset + length)], [UInt8](input[offset..<offset + length]), input[(offset + length)...])
        }
    }

    private static func joined(
        _ before: Slice<UnsafeRawBufferPointer>, _ middle: [UInt8], _ behind: Slice<UnsafeRawBufferPointer>
    ) -> [UInt8] {
        var array: [UInt8] = []
        unsafe array.reserveCapacity(before.count + middle.count + behind.count)
        unsafe array.append(contentsOf: before)
        array.append(contentsOf: middle)
        unsafe array.append(contentsOf: behind)
        return array
    }
}
