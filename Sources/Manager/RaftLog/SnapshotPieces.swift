import Bytes

/// Splits a canonical stream, which arrives in portions of any size, into its pieces. `proto/README.md`, "Snapshot".
package struct SnapshotPieces {
    package struct Piece: Equatable, Sendable {
        package var content: Bytes
        /// Whether the piece must never be compressed.
        package var isRaw: Bool

        package init(_ content: Bytes, isRaw: Bool) {
            self.content = content
            self.isRaw = isRaw
        }

        /// The header that precedes the content in the stream.
        var head: Bytes {
            precondition(content.count <= LogLimits.pieceBytes, "a piece of \(content.count) bytes")
            let word = UInt32(content.count) << 1 | (isRaw ? 1 : 0)
            return Bytes((0..<4).map { UInt8(truncatingIfNeeded: word >> UInt32(8 * $0)) })
        }
    }

    private var pending: [UInt8] = []
    private var cursor = 0

    package init() {}

    /// Whether the stream so far ends at a boundary between pieces.
    package var isWhole: Bool { cursor == pending.count }

    package mutating func addPortion(_ portion: Bytes) {
        if cursor > 0 {
            pending.removeSubrange(0..<cursor)
            cursor = 0
        }
        pending.append(contentsOf: portion)
    }

    /// The next whole piece, `nil` when more bytes are needed.
    ///
    /// - Throws: `corrupt` for a piece over the limit, which no Conclave peer sends.
    package mutating func nextPiece() throws(LogError) -> Piece? {
        guard pending.count - cursor >= 4 else { return nil }
        var word: UInt32 = 0
        for offset in 0..<4 { word |= UInt32(pending[cursor + offset]) << UInt32(8 * offset) }
        let count = Int(word >> 1)
        guard count <= LogLimits.pieceBytes else { throw .corrupt(file: "snapshot stream", offset: cursor) }
        guard pending.count - cursor - 4 >= count else { return nil }
        let start = cursor + 4
        cursor = start + count
        return Piece(Bytes(pending[start..<cursor]), isRaw: word & 1 == 1)
    }
}
