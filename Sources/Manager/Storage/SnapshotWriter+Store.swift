import Model
import RaftLog
import Store

extension SnapshotWriter {
    /// Adds the next piece of a store; `false`: there was none left.
    ///
    /// - Throws: `unsavable` for a store that could not be loaded again; `full` or `failed`.
    package func appendNext(of saved: inout SavedStore) throws(LogError) -> Bool {
        let piece: SavedPiece?
        do throws(Failure) { piece = try saved.nextPiece() } catch { throw .unsavable(error) }
        guard let piece else { return false }
        try append(SnapshotPieces.Piece(piece.bytes, isRaw: piece.isRaw))
        return true
    }
}
