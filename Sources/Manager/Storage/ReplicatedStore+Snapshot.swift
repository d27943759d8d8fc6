import RaftLog
import Store

extension ReplicatedStore {
    /// The store that a snapshot holds.
    ///
    /// - Throws: `corrupt` for a file that can't be opened to its end, or does not hold a store.
    package init(_ reader: SnapshotReader) throws(LogError) {
        var loader = StoreLoader()
        var pieces = SnapshotPieces()
        while let portion = try reader.nextPortion() {
            pieces.addPortion(portion)
            while let piece = try pieces.nextPiece() {
                do throws(StoreError) { try loader.loadPortion(piece.content) } catch {
                    if case .saved(.format(let format)) = error {
                        throw .newer(file: reader.name, version: .init(clamping: format))
                    }
                    throw .corrupt(file: reader.name, offset: 0)
                }
            }
        }
        do throws(StoreError) { self = try loader.finishLoading() } catch {
            throw .corrupt(file: reader.name, offset: 0)
        }
    }
}
