import Bytes
import Compression
import Cryptography
import Model
import RaftLog
import Sealing
import Store
import Wire

/// Makes a backup, portion by portion, while the store keeps changing.
///
/// One thread at a time; each portion takes some milliseconds, so never on an event loop. The memory held is one
/// portion, plus the old state of anything that the store has changed since.
package final class BackupWriter: @unchecked Sendable {
    /// `nil` once it was read to its end: the store's old state is then released, on the thread that read it.
    private var saved: SavedStore?
    private let seal: BackupSeal
    private let deflater = Deflater()
    /// Bytes that wait to be written uncompressed: ciphertext, and records too small to be worth deflating.
    private var gathered: [UInt8] = []
    private var output: [UInt8]

    /// Smaller runs of records are not deflated: resetting the compressor would cost more than it saves.
    private static let leastDeflated = 4096

    /// - Throws: `key` for a recipient whose key is invalid.
    package init(
        _ saved: SavedStore, head: BackupHead, keys: ClusterKeyring, for recipient: BackupRecipient,
        random generator: inout some RandomNumberGenerator
    ) throws(BackupError) {
        let ephemeral = AgreementKey(random: &generator)
        let header = BackupHeader(recipient, ephemeral: ephemeral.publicKey)
        guard recipient.isValid, let key = PublicKey(recipient.key),
            let fileKey = try? header.deriveFileKey(ephemeral, key)
        else {
            throw .key("it is not a safe public key")
        }
        self.saved = saved
        output = header.bound.array + fileKey.commitment.bytes
        seal = BackupSeal(unsafe fileKey.key.borrow { unsafe SecretBytes(copying: $0) })
        unsafe head.encoded().withUnsafeBytes { unsafe seal.seal(.head, $0, covers: 0, to: &output) }
        unsafe keys.encodedSecret().borrow { unsafe seal.seal(.keys, $0, covers: 0, to: &output) }
    }

    /// The next bytes of the file, at most 64 KiB; `nil`: the file is complete.
    ///
    /// - Throws: as `SavedStore.nextPiece`; the backup must then be abandoned.
    package func nextPortion() throws(Failure) -> Bytes? {
        while output.count < LogLimits.chunkBytes / 2, let piece = try saved?.nextPiece() {
            addPiece(piece)
        }
        if output.count < LogLimits.chunkBytes / 2, saved != nil {
            flushChunk()
            unsafe seal.seal(.end, UnsafeRawBufferPointer(start: nil, count: 0), covers: 0, to: &output)
            saved = nil
        }
        guard !output.isEmpty else { return nil }
        // A piece may be larger than one portion.
        let portion = Bytes(Array(output.prefix(LogLimits.chunkBytes)))
        output.removeFirst(portion.count)
        return portion
    }

    /// Releases the store's old state, for a backup that is no longer wanted.
    package func abandonBackup() { saved = nil }

    private func addPiece(_ piece: SavedPiece) {
        let isDeflated = !piece.isRaw && piece.bytes.count >= Self.leastDeflated
        if isDeflated { flushChunk() }
        var rest = piece.bytes
        while !rest.isEmpty {
            let room = isDeflated ? LogLimits.chunkBytes : LogLimits.chunkBytes - gathered.count
            let part = rest.slice(0..<min(room, rest.count))
            rest = rest.slice(part.count..<rest.count)
            if isDeflated {
                deflate(part)
            } else {
                gathered.append(contentsOf: part)
                if gathered.count == LogLimits.chunkBytes { flushChunk() }
            }
        }
    }

    private func deflate(_ text: Bytes) {
        let deflated = deflater.deflate(text)
        guard deflated.count < text.count else { return sealChunk(.plain, text, covers: text.count) }
        sealChunk(.deflated, deflated, covers: text.count)
    }

    private func flushChunk() {
        guard !gathered.isEmpty else { return }
        sealChunk(.plain, Bytes(gathered), covers: gathered.count)
        gathered.removeAll(keepingCapacity: true)
    }

    private func sealChunk(_ kind: BackupSeal.Kind, _ text: Bytes, covers: Int) {
        unsafe text.withUnsafeBytes { unsafe seal.seal(kind, $0, covers: covers, to: &output) }
    }
}
