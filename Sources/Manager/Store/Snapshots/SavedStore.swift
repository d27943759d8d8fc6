import Bytes
import Model
import Wire

/// A piece of a saved store, in order.
package struct SavedPiece: Equatable, Sendable {
    package var bytes: Bytes
    /// Ciphertext: stored as it is, never shown to a compressor.
    package var isRaw: Bool
}

/// Turns the store into the bytes of a snapshot or a backup, without holding up the event loop for a large state.
///
/// The store at one index, serialised piece by piece as the canonical stream.
///
/// Equal stores give equal streams. `ReplicatedStore.snapshot()` takes it instantly; the store may keep changing while
/// the pieces are read, one or a few per turn. The stream is the pieces' bytes concatenated: records of `u32 length |
/// u32 kind`, little-endian, and `length` bytes; `SavedKind` gives the order.
///
/// Each record is loaded before it is handed out (S10). A snapshot replaces the log, and a backup replaces older
/// backups, so an unloadable stream must fail while those still exist.
package struct SavedStore: Sendable {
    private enum Stage {
        case head, cluster, rows, requests, staged, audit, end, done
    }

    private var stage = Stage.head
    private let head: StoreHead
    private let cluster: Cluster?
    /// The rows that are still to come, kind by kind.
    private var cursors: [any RowCursor]
    /// The contents of the last config's versions that are still to come.
    var configData: ArraySlice<Bytes> = []
    private let requests: RequestMemory
    /// Pieces of deployments that are still to come.
    private var staged: ArraySlice<(id: DeploymentID, begun: Timestamp, owner: UserID, piece: Deployment.Piece)>
    private var audit: ArraySlice<AuditChunk>
    private var requestOffset = 0
    /// Envelopes of the last record that are still to come.
    var sealed: ArraySlice<Bytes> = []
    private var loader = StoreLoader.validating
    /// Compressible records that make the next piece.
    private var pending: [UInt8] = []

    private let quarantine: CrashQuarantine
    /// The services that are missing from the stream, along with their tasks.
    package let omitted: [ServiceID]

    init(_ store: ReplicatedStore, _ quarantine: CrashQuarantine) {
        self.quarantine = quarantine
        omitted = store.skippedSavingItems(quarantine).map(\.service).filter { $0 != .none }
        var head = StoreHead()
        head.format = Self.format
        head.index = store.index
        head.term = store.term
        head.stateHash = store.stateHash
        head.configuration = store.configuration
        head.requestsForgotten = store.requests.forgotten
        head.time = store.time
        head.nextOrdinal = store.nextOrdinal
        self.head = head
        cluster = store.cluster
        cursors = SavedKind.rowKinds.map { $0.makeCursor(in: store) }
        requests = store.requests
        audit = store.audit.chunks[...]
        staged =
            store.deployments.flatMap { (id, deployment) in
                deployment.pieces.map { (id, deployment.begun, deployment.owner, $0) }
            }[...]
    }

    /// The work item of producing the stream, which backups need too; `WorkItem(.saving)` is writing it to a snapshot.
    static let workItem = WorkItem(.saving, ServiceID.none, Revision(1))
    static let format: UInt32 = 1
    static let requestsAtOnce = 256

    /// The next piece, about `StoreLimits.pieceBytes` unless one record is larger, and never above
    /// `StoreLimits.maxPieceBytes`; `nil`: the stream has ended.
    ///
    /// - Throws: `integrity`, naming the object that could not be loaded again; the stream is of no use then.
    package mutating func nextPiece() throws(Failure) -> SavedPiece? {
        guard !quarantine.omits(Self.workItem) else {
            throw Failure(
                .integrity, "the cluster's state can't be saved",
                why: "this manager crashed repeatedly while saving it",
                try: "keep a copy of a stopped manager's state directory, and please report this")
        }
        while pending.count < StoreLimits.pieceBytes {
            guard let envelope = sealed.first else {
                guard try quarantine.during(Self.workItem, { () throws(Failure) in try addNextRecords() }) else {
                    break
                }
                continue
            }
            // Pending records go first, to keep the stream's order.
            if let piece = flushPending() { return piece }
            sealed.removeFirst()
            try addRecord(.sealed, envelope, of: "a sealed value")
            return flushPending(isRaw: true)
        }
        return flushPending()
    }

    private mutating func flushPending(isRaw: Bool = false) -> SavedPiece? {
        guard !pending.isEmpty else { return nil }
        guard pending.count > StoreLimits.maxPieceBytes else {
            defer { pending = [] }
            return SavedPiece(bytes: Bytes(pending), isRaw: isRaw)
        }
        // A large record, perhaps after others, is split: the loader accepts the stream cut at any point.
        defer { pending.removeFirst(StoreLimits.maxPieceBytes) }
        return SavedPiece(bytes: Bytes(Array(pending.prefix(StoreLimits.maxPieceBytes))), isRaw: isRaw)
    }

    /// Adds the next records; false: there are no more.
    private mutating func addNextRecords() throws(Failure) -> Bool {
        switch stage {
        case .head:
            try addRecord(.head, head.encoded(), of: "the list of managers")
            stage = .cluster
        case .cluster:
            if let cluster { try addRecord(.cluster, cluster.encoded(), of: "the cluster's settings") }
            stage = .rows
        case .rows:
            if let data = configData.popFirst() {
                try addRecord(.configData, data, of: "a config's data")
            } else if cursors.isEmpty {
                loader.expectRequests(requests.count)
                stage = .requests
            } else if let row = cursors[0].nextRow() {
                try row.save(to: &self)
            } else {
                cursors.removeFirst()
            }
        case .requests:
            var batch = RequestBatch()
            batch.requests = requests.records(
                from: requestOffset, limit: Self.requestsAtOnce, bytes: StoreLimits.pieceBytes)
            requestOffset += batch.requests.count
            if batch.requests.isEmpty {
                stage = .staged
            } else {
                try addRecord(.requests, batch.encoded(), of: "a stored reply")
            }
        case .staged:
            if let next = staged.popFirst() {
                try addStagedPiece(next.piece, of: next.id, begun: next.begun, by: next.owner)
            } else {
                stage = .audit
            }
        case .audit:
            if let chunk = audit.popFirst() {
                try addRecord(.audit, chunk.encoded(), of: "the audit trail")
            } else {
                stage = .end
            }
        case .end:
            var end = StoreEnd()
            end.records = UInt64(loader.records)
            end.hash = loader.hash.value
            try addRecord(.end, end.encoded(), of: "the snapshot's end marker")
            stage = .done
        case .done:
            return false
        }
        return true
    }

    private mutating func addStagedPiece(
        _ staged: Deployment.Piece, of deployment: DeploymentID, begun: Timestamp, by owner: UserID
    )
        throws(Failure)
    {
        let piece = StagePiece {
            $0.deployment = deployment
            $0.piece = staged.content
        }
        var saved = SavedStaged()
        saved.piece = piece
        saved.begun = begun
        saved.owner = owner
        saved.sealed = !staged.sealed.isEmpty
        if saved.sealed { sealed = [staged.sealed] }
        try addRecord(.staged, saved.encoded(), of: "a stack that is being deployed")
    }

    mutating func addRow<Row: StoredKind>(_ row: Row) throws(Failure) {
        try addRecord(Row.savedAs, row.encoded(), of: row.savedName)
    }

    /// Adds a service's or task's row, unless saving that service has crashed this manager repeatedly.
    mutating func addRow<Row: StoredKind>(_ row: Row, unlessOmitted workItem: WorkItem) throws(Failure) {
        guard !omitted.contains(workItem.service) else { return }
        try quarantine.during(workItem) { () throws(Failure) in try addRow(row) }
    }

    private mutating func addRecord(_ kind: SavedKind, _ body: Bytes, of object: @autoclosure () -> String)
        throws(Failure)
    {
        do throws(StoreError) { try loader.loadRecord(kind, body) } catch {
            throw Failure(
                .integrity, "the cluster's state can't be saved",
                why: "\(object()), of \(body.count) bytes, could not be loaded again: \(error)",
                try: "change or remove that object, and please report this")
        }
        for word in [UInt32(body.count), kind.rawValue] {
            for shift in stride(from: UInt32(0), to: 32, by: 8) {
                pending.append(UInt8(truncatingIfNeeded: word >> shift))
            }
        }
        pending.append(contentsOf: body)
    }
}

/// The remaining rows of one kind. A cursor holds no indexes, which the store would have to copy at its next change.
private protocol RowCursor: Sendable {
    mutating func nextRow() -> (any SharedRow)?
}

/// A row of any kind, as the store holds it. To pass the row itself would retain each of its references.
private protocol SharedRow: AnyObject {
    func save(to saved: inout SavedStore) throws(Failure)
}

extension Shared: SharedRow where Value: StoredKind {
    fileprivate func save(to saved: inout SavedStore) throws(Failure) { try value.save(to: &saved) }
}

private struct MapCursor<Row: StoredKind>: RowCursor {
    var rows: OrderedMap<Row.RowKey, Row>.Iterator

    mutating func nextRow() -> (any SharedRow)? { rows.nextShared() }
}

extension StoredKind {
    fileprivate static func makeCursor(in store: ReplicatedStore) -> any RowCursor {
        MapCursor<Self>(rows: rows(in: store).makeIterator())
    }
}

extension ReplicatedStore {
    /// A snapshot of the store, which can be saved while the store keeps changing.
    ///
    /// - Parameter quarantine: services whose saving it skips are missing from the stream; only a backup may lack them.
    package func snapshot(_ quarantine: CrashQuarantine = CrashQuarantine()) -> SavedStore {
        SavedStore(self, quarantine)
    }
}
