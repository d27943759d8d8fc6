import Segments
import Store

extension ReplicatedStore {
    /// The store that a snapshot holds.
    ///
    /// - Throws: `corrupt` for a file that can't be opened to its end, or does not hold a store.
    package init(_ reader: SnapshotReader) throws(LogError) {
        var loader = StoreLoader()
        var pieces = SnapshotPieces()
        while let portion = try reader.next() {
            pieces.add(portion)
            while let piece = try pieces.next() {
                do throws(StoreError) { try loader.take(piece.content) } catch {
                    throw .corrupt(file: reader.name, offset: 0)
                }
            }
        }
        do throws(StoreError) { self = try loader.finish() } catch { throw .corrupt(file: reader.name, offset: 0) }
    }
}
