import Bytes

/// The end of a program's output, which is shown to people once the values are taken out of it.
///
/// A program often quotes a part of its input, so every run of `window` bytes that occurs in a value is hidden. An
/// encoded or shorter quotation is not recognised.
package struct OutputTail {
    private static let mostBytes = 512
    private static let window = 6

    private var bytes: [UInt8] = []
    private var isCut = false

    package init() { bytes.reserveCapacity(2 * Self.mostBytes) }

    /// Keeps the end of `output`, which the caller wipes.
    package mutating func appendOutput(_ output: Bytes) {
        isCut = isCut || bytes.count + output.count > Self.mostBytes
        bytes += output.suffix(Self.mostBytes)
        bytes.removeFirst(max(0, bytes.count - Self.mostBytes))
    }

    /// The output as one line, with `***` for parts of `values`; the kept bytes are wiped.
    package mutating func takeText(hiding values: [SecretBox]) -> String {
        // The first bytes of a cut output may be the end of a value, too short to be recognised.
        var isHidden = bytes.indices.map { isCut && $0 < Self.window }
        for value in values where !bytes.isEmpty { unsafe value.borrow { unsafe markParts(of: $0, in: &isHidden) } }
        var shown: [UInt8] = []
        for place in bytes.indices where !isHidden[place] || place == 0 || !isHidden[place - 1] {
            shown += isHidden[place] ? Array("***".utf8) : [bytes[place] < 0x20 ? 0x20 : bytes[place]]
        }
        bytes += repeatElement(0, count: bytes.capacity - bytes.count)
        for place in bytes.indices { bytes[place] = 0 }
        bytes.removeAll(keepingCapacity: true)
        return String(decoding: shown, as: UTF8.self).split(separator: " ").joined(separator: " ")
            .prefix(bytes: Self.mostBytes)
    }

    private func markParts(of value: UnsafeRawBufferPointer, in isHidden: inout [Bool]) {
        var count = value.count
        while count > 0, unsafe value[count - 1] <= 0x20 { count -= 1 }
        let width = min(Self.window, count)
        guard width > 0, width <= bytes.count else { return }
        // Where each pair of first and last byte occurs, so that a large value costs one look per byte.
        var starts = [[Int]](repeating: [], count: 256)
        for start in 0...bytes.count - width {
            starts[Int(bytes[start] ^ bytes[start + width - 1] &* 31)].append(start)
        }
        for offset in 0...count - width {
            for start in unsafe starts[Int(value[offset] ^ value[offset + width - 1] &* 31)]
            where !isHidden[start] || !isHidden[start + width - 1] {
                guard (0..<width).allSatisfy({ unsafe value[offset + $0] == bytes[start + $0] }) else { continue }
                for place in start..<start + width { isHidden[place] = true }
            }
        }
    }
}
