import Bytes
import Compression
import Cryptography
import Model
import RaftLog
import Sealing
import Store
import Wire

/// The contents of a backup.
package struct Backup: Sendable {
    package var head: BackupHead
    package var keys: ClusterKeyring
    package var store: ReplicatedStore
}

/// Reads a backup from its bytes, in portions of any size, and trusts none of them.
///
/// One thread at a time; never on an event loop.
package final class BackupReader: @unchecked Sendable {
    private let key: AgreementKey
    private var seal: BackupSeal?
    private let inflater = Inflater()
    private var pending: [UInt8] = []
    private var head: BackupHead?
    private var keys: ClusterKeyring?
    private var loader = StoreLoader()
    private var isEnded = false

    package init(opening key: AgreementKey) { self.key = key }

    /// Takes the next bytes.
    ///
    /// - Throws: `BackupError`; the reader is unusable afterwards.
    package func addPortion(_ portion: Bytes) throws(BackupError) {
        guard !isEnded || portion.isEmpty else { throw .damaged }
        pending.append(contentsOf: portion)
        var start = 0
        if seal == nil {
            guard pending.count >= BackupHeader.byteCount else { return }
            try openHeader(Bytes(Array(pending.prefix(BackupHeader.byteCount))))
            start = BackupHeader.byteCount
        }
        while pending.count - start >= BackupSeal.Frame.byteCount {
            guard !isEnded,
                let frame = BackupSeal.Frame(Bytes(Array(pending[start..<start + BackupSeal.Frame.byteCount])))
            else { throw .damaged }
            guard pending.count - start >= frame.byteCount else { break }
            try readChunk(frame, Bytes(Array(pending[start..<start + frame.byteCount])))
            start += frame.byteCount
        }
        pending.removeSubrange(..<start)
        guard !isEnded || pending.isEmpty else { throw .damaged }
    }

    /// The backup's contents, once the whole file has been read.
    ///
    /// - Throws: `BackupError`.
    package func finish() throws(BackupError) -> Backup {
        guard seal != nil || pending.isEmpty else {
            _ = try BackupHeader(Bytes(pending))
            throw .cut
        }
        guard isEnded, let head, let keys else { throw .cut }
        let store: ReplicatedStore
        do throws(StoreError) { store = try loader.finishLoading() } catch { throw .content(error) }
        loader = StoreLoader()
        guard let cluster = store.cluster, cluster.id == head.clusterID, store.index == head.index,
            keys.belong(to: cluster), store.canForceNewCluster
        else { throw .damaged }
        return Backup(head: head, keys: keys, store: store)
    }

    private func openHeader(_ bytes: Bytes) throws(BackupError) {
        let header = try BackupHeader(bytes)
        guard header.recipient.key == key.publicKey.bytes else { throw .otherKey }
        do throws(CryptographyError) {
            let fileKey = try header.deriveFileKey(key, header.ephemeral)
            try fileKey.checkCommitment(bytes.slice(104..<136))
            seal = BackupSeal(unsafe fileKey.key.borrow { unsafe SecretBytes(copying: $0) })
        } catch {
            throw .damaged
        }
    }

    private func readChunk(_ frame: BackupSeal.Frame, _ chunk: Bytes) throws(BackupError) {
        switch frame.kind {
        case .head:
            guard head == nil, let text = openPlaintext(frame, chunk), let head = try? BackupHead.decode(text) else {
                throw .damaged
            }
            self.head = head
        case .keys:
            guard head != nil, keys == nil, let keys = openKeyring(frame, chunk) else { throw .damaged }
            self.keys = keys
        case .deflated:
            guard keys != nil, let text = openPlaintext(frame, chunk),
                let raw = try? inflater.inflate(text, length: frame.covers, limit: LogLimits.chunkBytes)
            else { throw .damaged }
            try loadStoreBytes(raw)
        case .plain:
            guard keys != nil, frame.covers == frame.length, frame.length > 0, let text = openPlaintext(frame, chunk)
            else {
                throw .damaged
            }
            try loadStoreBytes(text)
        case .end:
            guard keys != nil, frame.length == 0, frame.covers == 0, openPlaintext(frame, chunk) != nil else {
                throw .damaged
            }
            isEnded = true
        }
    }

    private func loadStoreBytes(_ text: Bytes) throws(BackupError) {
        do throws(StoreError) { try loader.loadPortion(text) } catch { throw .content(error) }
    }

    private func openPlaintext(_ frame: BackupSeal.Frame, _ chunk: Bytes) -> Bytes? {
        var text = [UInt8](repeating: 0, count: frame.length)
        var isOpen = false
        unsafe text.withUnsafeMutableBytes { output in
            isOpen = (try? unsafe seal?.open(chunk, into: output)) != nil
        }
        return isOpen ? Bytes(text) : nil
    }

    /// Opens the keyring's chunk; the keys are never in ordinary memory.
    private func openKeyring(_ frame: BackupSeal.Frame, _ chunk: Bytes) -> ClusterKeyring? {
        guard frame.length > 0 else { return nil }
        let text = try? unsafe SecretBytes(count: frame.length) {
            (output: UnsafeMutableRawBufferPointer) throws(CryptographyError) in
            try unsafe seal?.open(chunk, into: output)
        }
        guard let text else { return nil }
        return try? ClusterKeyring.decode(text)
    }
}
