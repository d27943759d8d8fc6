import Bytes
import Model

/// The end of a program's output, which can only be taken out as a `MaskedOutput`.
///
/// A program often quotes a part of its input, so every run of `window` bytes that occurs in a value is hidden. So is
/// one in other capitals, or in an encoding that `OutputReading` undoes; a shorter quotation is not recognised.
package struct OutputTail {
    /// The size for output that is shown in lines of its own.
    package static let pageBytes = 4096
    /// The size for output that is shown in one line, and may be stored.
    package static let lineBytes = 512
    private static let window = 6
    private static let withheld: ProgramOutput =
        "(not shown, since the node has forgotten a secret that it would have to mask)"

    private let maxBytes: Int
    private var bytes: [UInt8] = []
    private var isCut = false

    package init(maxBytes: Int = OutputTail.lineBytes) {
        self.maxBytes = maxBytes
        bytes.reserveCapacity(2 * maxBytes)
    }

    /// Keeps the end of `output`, which the caller wipes.
    package mutating func appendOutput(_ output: Bytes) {
        isCut = isCut || bytes.count + output.count > maxBytes
        bytes += output.suffix(maxBytes)
        bytes.removeFirst(max(0, bytes.count - maxBytes))
    }

    /// The output with `***` for parts of `values`; the kept bytes are wiped.
    ///
    /// - Parameter values: `nil`: some that the program may quote are not known, so the whole output is withheld.
    package mutating func takeOutput(hiding values: [SecretBox]?) -> MaskedOutput {
        defer { wipe() }
        guard !bytes.isEmpty else { return MaskedOutput() }
        guard let values else { return MaskedOutput(Self.withheld) }
        var hidden = HiddenRanges()
        // The first bytes of a cut output may be the end of a value, too short to be recognised.
        if isCut { hidden.insert(ranges: [0..<Self.window]) }
        var readings = values.isEmpty ? [] : OutputReading.all(of: bytes)
        for index in readings.indices {
            hidden.insert(ranges: Self.parts(of: values, in: readings[index]))
            readings[index].wipe()
        }
        return MaskedOutput(ProgramOutput(text(without: &hidden)))
    }

    /// The view of `bytes` ends with this function. If it lasted, `wipe` would overwrite a copy.
    private func text(without hidden: inout HiddenRanges) -> String {
        let output = Bytes(bytes)
        return String(decoding: hidden.masking(output, at: output.indices) ?? output, as: UTF8.self)
    }

    private mutating func wipe() {
        bytes += repeatElement(0, count: bytes.capacity - bytes.count)
        for position in bytes.indices { bytes[position] = 0 }
        bytes.removeAll(keepingCapacity: true)
    }

    private static func parts(of values: [SecretBox], in reading: OutputReading) -> [Range<Int>] {
        // A document brings hundreds of values, so all those of one width share an index.
        var indexes: [Int: OutputRuns] = [:]
        var runs: [Range<Int>] = []
        for value in values {
            unsafe value.borrow { bytes in
                var count = bytes.count
                while count > 0, unsafe bytes[count - 1] <= 0x20 { count -= 1 }
                let width = min(Self.window, count)
                guard width >= reading.shortestValue, width <= reading.bytes.count else { return }
                runs += unsafe indexes[width, default: OutputRuns(of: reading.bytes, width: width)]
                    .takeRuns(in: bytes, count: count)
            }
        }
        return runs.map { reading.sources[$0.lowerBound].lowerBound..<reading.sources[$0.upperBound - 1].upperBound }
    }
}

/// Output that has passed an `OutputTail`. Nothing else can make one, so whatever takes this type can't get raw output.
package struct MaskedOutput: Equatable, Sendable {
    package let shown: ProgramOutput

    /// No output.
    package init() { shown = ProgramOutput() }

    fileprivate init(_ shown: ProgramOutput) { self.shown = shown }

    /// A text that a program has left in one piece, as one line.
    package init(line bytes: Bytes, hiding values: [SecretBox]) {
        var tail = OutputTail()
        tail.appendOutput(bytes)
        self = tail.takeOutput(hiding: values).oneLine()
    }

    package func oneLine(_ bytes: Int = OutputTail.lineBytes) -> MaskedOutput { MaskedOutput(shown.oneLine(bytes)) }
}
