import Bytes
import TaskHelper

/// The lines that one of the helper's tools writes on standard error. A hostile task may send any.
final class ToolMessages {
    private var bytes: [UInt8] = []
    private static let mostBytes = 4096

    func append(_ part: Bytes) { bytes += part.prefix(max(0, Self.mostBytes - bytes.count)) }

    /// The complete lines, readable.
    var lines: [String] {
        bytes.split(separator: 0x0a, omittingEmptySubsequences: false).dropLast().map {
            HelperReport.reason(String(decoding: $0, as: UTF8.self)[...])
        }
    }

    /// Whether further lines were dropped.
    var isFull: Bool { bytes.count == Self.mostBytes }
}
