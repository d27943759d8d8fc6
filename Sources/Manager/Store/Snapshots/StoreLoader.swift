import Bytes
import Model
import Wire

/// Rebuilds a store from the stream that `SavedStore` has written.
///
/// The stream comes from a disk, another manager or a backup, and may be damaged. So the loader checks each record's
/// size and order, and the hash at the end, and throws instead of trapping. It takes portions of any size, and rebuilds
/// the indexes as the rows arrive.
///
///     var loader = StoreLoader()
///     for portion in stream { try loader.loadPortion(portion) }
///     let store = try loader.finishLoading()
package struct StoreLoader: Sendable {
    var store: ReplicatedStore
    /// The beginning of a record whose end has not come yet; at most one record.
    private var pending: [UInt8] = []
    /// The number of records read, and their hash; the stream's end record must match both.
    private(set) var records = 0
    private(set) var hash = RollingHash(0)
    /// The position of the last object's kind in `SavedKind.order`.
    private var last: Int?
    /// The row whose contents are arriving, and those that have arrived.
    private var incomplete: (row: any StoredWithContents, awaited: SavedKind)?
    private var contents: [Bytes] = []
    /// The staged piece whose envelope is to come.
    private var staged: SavedStaged?
    private var ended = false
    /// Whether the store is wanted, or only the verdict; for the verdict, configs lose their data, tasks their
    /// specs, and secrets all but their IDs and names.
    private(set) var keepsContent = true

    package init() { self.init(remembering: StoreLimits.requests) }

    init(remembering capacity: Int) { store = ReplicatedStore(remembering: capacity) }

    /// A loader that refuses the same streams as any other, without holding a second copy of a large state.
    static var validating: StoreLoader {
        var loader = StoreLoader()
        loader.keepsContent = false
        return loader
    }

    /// Reserves room for this many requests, so that their index is not rebuilt while it grows.
    mutating func expectRequests(_ count: Int) { store.requests.reserveCapacity(count) }

    /// Takes the next bytes.
    ///
    /// - Throws: `StoreError.saved`; the loader is of no use afterwards.
    package mutating func loadPortion(_ portion: Bytes) throws(StoreError) {
        pending.append(contentsOf: portion)
        var start = 0
        while pending.count - start >= 8 {
            let length = Int(word(at: start))
            guard length <= StoreLimits.recordBytes, let kind = SavedKind(rawValue: word(at: start + 4)) else {
                throw .saved(.malformed(record: records))
            }
            guard pending.count - start - 8 >= length else { break }
            try loadRecord(kind, Bytes(pending[(start + 8)..<(start + 8 + length)]))
            start += 8 + length
        }
        pending.removeSubrange(..<start)
    }

    /// The store, once the whole stream was taken.
    ///
    /// Invariants between objects are not checked (`ReplicatedStore.brokenInvariant`): some manager held exactly this state, and
    /// refusing it would leave this one with nothing.
    ///
    /// - Throws: `StoreError.saved`.
    package consuming func finishLoading() throws(StoreError) -> ReplicatedStore {
        guard ended, pending.isEmpty else { throw .saved(.length) }
        if store.isOfFirstLevel { store.finishFirstLevelSnapshot() }
        store.watched = ChangeRing(from: store.index)
        store.changes = []
        return store
    }

    private func word(at offset: Int) -> UInt32 {
        (0..<4).reduce(0) { $0 | UInt32(pending[offset + $1]) << UInt32(8 * $1) }
    }

    private func decode<M: Message>(_ type: M.Type, _ body: Bytes) throws(StoreError) -> M {
        do throws(WireError) {
            // The number of elements is unlimited: a service has two specs, and each may have as many as one message. A
            // validating loader keeps no content, so views suffice: a copy of every config would slow each snapshot.
            guard keepsContent else { return try M.decode(body, elements: .max) }
            return try M.decode(copying: body, elements: .max)
        } catch {
            throw .saved(.message(record: records, error))
        }
    }

    /// Takes the next record, without its frame.
    mutating func loadRecord(_ kind: SavedKind, _ body: Bytes) throws(StoreError) {
        guard !ended else { throw .saved(.length) }
        guard body.count <= StoreLimits.recordBytes else { throw .saved(.malformed(record: records)) }
        try checkOrder(kind)
        switch kind {
        case .head: try loadHead(decode(StoreHead.self, body))
        case .cluster: store.cluster = try decode(Cluster.self, body)
        case .sealed where staged != nil: try keep(body)
        case .requests: for request in try decode(RequestBatch.self, body).requests { try keep(request) }
        case .staged:
            staged = try decode(SavedStaged.self, body)
            if staged?.sealed != true { try keep(Bytes()) }
        case .audit:
            guard store.audit.appendLoaded(try decode(AuditChunk.self, body)) else {
                throw .saved(.inconsistent("S13"))
            }
        case .end: try loadEnd(decode(StoreEnd.self, body))
        case _ where incomplete != nil: try loadContent(body)
        default: for rowKind in SavedKind.rowKinds where rowKind.savedAs == kind { try rowKind.load(body, into: &self) }
        }
        records += 1
        hash.fold(UInt64(kind.rawValue))
        hash.fold(body)
        last = SavedKind.order.firstIndex(of: kind) ?? last
    }

    private func checkOrder(_ kind: SavedKind) throws(StoreError) {
        let isNext: Bool
        switch (last, kind) {
        case (nil, .head): isNext = true
        case (nil, _), (_, .head): isNext = false
        case _ where staged != nil: isNext = kind == .sealed
        case _ where incomplete != nil: isNext = kind == incomplete?.awaited
        case (let last?, _): isNext = SavedKind.order[(kind == .cluster ? last + 1 : last)...].contains(kind)
        }
        guard isNext else { throw .saved(.malformed(record: records)) }
    }

    private mutating func loadHead(_ head: StoreHead) throws(StoreError) {
        guard head.format == SavedStore.format else { throw .saved(.format(head.format)) }
        store.index = head.index
        store.term = head.term
        store.stateHash = head.stateHash
        store.configuration = head.configuration ?? Configuration()
        store.requests.forgotten = head.requestsForgotten
        store.time = head.time
        store.nextOrdinal = head.nextOrdinal
    }

    private mutating func keep(_ request: RequestRecord) throws(StoreError) {
        guard store.requests[request.id] == nil, store.requests.count < StoreLimits.requests else {
            throw .saved(.inconsistent("S5"))
        }
        do throws(WireError) { _ = try Outcome.decode(request.answer) } catch {
            throw .saved(.message(record: records, error))
        }
        store.requests.append(request)
    }

    private mutating func keep(_ sealed: Bytes) throws(StoreError) {
        guard let staged, let piece = staged.piece, piece.deployment != .none, let content = piece.piece else {
            throw .saved(.malformed(record: records))
        }
        var deployment = store.deployments[piece.deployment] ?? Deployment(begun: staged.begun, owner: staged.owner)
        let kept = Deployment.Piece(content: content, sealed: sealed)
        // Taken out first, or each piece would copy all earlier ones.
        store.deployments[piece.deployment] = nil
        deployment.addPiece(kept)
        store.weight += kept.weight
        store.deployments[piece.deployment] = deployment
        self.staged = nil
    }

    private mutating func loadEnd(_ end: StoreEnd) throws(StoreError) {
        guard end.records == UInt64(records), end.hash == hash.value else { throw .saved(.hash) }
        ended = true
    }
}

// MARK: - Rows

extension StoreLoader {
    /// Decodes a row, and refuses it if its key is taken.
    func decodeNewRow<Row: StoredKind>(_ kind: Row.Type, _ body: Bytes) throws(StoreError) -> Row {
        let row = try decode(kind, body)
        guard Row.rows(in: store).shared(row.rowKey) == nil else { throw .saved(.malformed(record: records)) }
        return row
    }

    static func checkName<Key>(_ name: String, isNotIn names: [String: Key]) throws(StoreError) {
        guard names[name.folded] == nil else { throw .saved(.inconsistent("S2")) }
    }

    mutating func insertRow<Row: StoredKind>(_ row: Row) { Row.replace(nil, with: row, at: row.rowKey, in: &store) }

    /// Holds a row back until the contents of its versions have followed it.
    mutating func awaitContents<Row: StoredWithContents>(of row: Row) throws(StoreError) {
        guard !row.versions.isEmpty else { throw .saved(.malformed(record: records)) }
        incomplete = (row, Row.contentsSavedAs)
    }

    private mutating func loadContent(_ body: Bytes) throws(StoreError) {
        contents.append(body)
        guard let row = incomplete?.row, contents.count == row.versions.count else { return }
        try row.finishLoading(contents: contents, into: &self)
        incomplete = nil
        contents.removeAll(keepingCapacity: true)
    }
}
