import Bytes
import Model
import Wire

/// Reads a saved store from its stream, in portions of any size, and trusts none of it.
///
///     var loader = StoreLoader()
///     for portion in stream { try loader.take(portion) }
///     let store = try loader.finish()
package struct StoreLoader: Sendable {
    private var store: ReplicatedStore
    /// The beginning of a record whose end has not come yet; at most one record.
    private var pending: [UInt8] = []
    /// The number of records read, and their hash; the stream's end record must match both.
    private(set) var records = 0
    private(set) var hash = RollingHash(0)
    /// The place of the last object's kind in `SavedKind.order`.
    private var last: Int?
    /// The secret or config whose contents are arriving, and how many have arrived.
    private var secret: Secret?
    private var config: Config?
    private var values = 0
    /// The staged piece whose envelope is to come.
    private var staged: SavedStaged?
    private var ended = false
    /// Whether the store is wanted, or only the verdict; for the verdict, configs lose their data and tasks their
    /// specs.
    private var keepsContent = true

    package init() { self.init(remembering: StoreLimits.requests) }

    init(remembering capacity: Int) { store = ReplicatedStore(remembering: capacity) }

    /// A loader that refuses the same streams as any other, without holding a second copy of a large state.
    static var trial: StoreLoader {
        var loader = StoreLoader()
        loader.keepsContent = false
        return loader
    }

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
            // trial keeps no content, so views suffice: a copy of every config would slow each snapshot.
            guard keepsContent else { return try M.decode(body, elements: .max) }
            return try unsafe body.withUnsafeBytes { (buffer) throws(WireError) in
                try unsafe M.decode(buffer, elements: .max)
            }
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
        case .node:
            let node = try decode(Node.self, body)
            try checkIsNew(store.nodes[node.id] == nil)
            store.nodes[node.id] = node
            store.indexes.replace(nil, node)
        case .secret:
            let secret = try decode(Secret.self, body)
            try checkIsNew(store.secrets[secret.id] == nil && !secret.versions.isEmpty)
            self.secret = secret
            values = 0
        case .sealed: try staged == nil ? loadSecretEnvelope(body) : keep(body)
        case .config: try beginConfig(decode(Config.self, body))
        case .configData: try loadConfigData(body)
        case .rollout:
            let rollout = try decode(Rollout.self, body)
            try checkIsNew(store.rollouts[rollout.id] == nil)
            store.rollouts[rollout.id] = rollout
            store.indexes.replace(nil, rollout)
        case .exposure:
            let exposure = try decode(Exposure.self, body)
            try checkIsNew(store.exposures[CompositeKey(exposure.secretID, exposure.nodeID)] == nil)
            store.exposures[CompositeKey(exposure.secretID, exposure.nodeID)] = exposure
        case .service: try loadService(decode(Service.self, body))
        case .task:
            var task = try decode(StoredTask.self, body)
            if keepsContent { store.indexes.footprint.shareSpec(&task) } else { task.spec = nil }
            try checkIsNew(store.tasks[task.id] == nil)
            store.tasks[task.id] = task
            store.indexes.replace(nil, task)
        case .requests: for request in try decode(RequestBatch.self, body).requests { try keep(request) }
        case .staged:
            staged = try decode(SavedStaged.self, body)
            if staged?.sealed != true { try keep(Bytes()) }
        case .audit:
            guard store.audit.appendLoaded(try decode(AuditChunk.self, body)) else {
                throw .saved(.inconsistent("S13"))
            }
        case .end: try loadEnd(decode(StoreEnd.self, body))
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
        case (_, .sealed): isNext = secret != nil || staged != nil
        case (_, .configData): isNext = config != nil
        case (let last?, _):
            isNext =
                secret == nil && config == nil && staged == nil
                && SavedKind.order[(kind == .cluster ? last + 1 : last)...].contains(kind)
        }
        guard isNext else { throw .saved(.malformed(record: records)) }
    }

    private func checkIsNew(_ isNew: Bool) throws(StoreError) {
        guard isNew else { throw .saved(.malformed(record: records)) }
    }

    private mutating func loadHead(_ head: StoreHead) throws(StoreError) {
        guard head.format == SavedStore.format else { throw .saved(.format(head.format)) }
        store.index = head.index
        store.term = head.term
        store.stateHash = head.stateHash
        store.configuration = head.configuration ?? Configuration()
        store.requests.forgotten = head.requestsForgotten
        store.time = head.time
    }

    private mutating func beginConfig(_ loaded: Config) throws(StoreError) {
        try checkIsNew(store.configs[loaded.id] == nil)
        guard store.indexes.configNames[loaded.name.folded] == nil else { throw .saved(.inconsistent("S2")) }
        config = loaded
        values = 0
        guard loaded.versions.isEmpty else { return }
        // A config from before configs had versions.
        config?.versions = [
            StoredVersion {
                $0.number = 1
                $0.created = loaded.meta?.updated ?? .zero
            }
        ]
        try loadConfigData(loaded.data)
    }

    private mutating func loadConfigData(_ data: Bytes) throws(StoreError) {
        if keepsContent { config?.versions[values].data = data }
        values += 1
        guard let whole = config, values == whole.versions.count else { return }
        store.shelve(whole)
        config = nil
    }

    private mutating func loadService(_ service: Service) throws(StoreError) {
        try checkIsNew(store.services[service.id] == nil)
        guard store.indexes.serviceNames[service.name.folded] == nil else { throw .saved(.inconsistent("S2")) }
        store.services[service.id] = service
        store.indexes.replace(nil, service)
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

    private mutating func loadSecretEnvelope(_ sealed: Bytes) throws(StoreError) {
        guard var secret else { throw .saved(.malformed(record: records)) }
        secret.versions[values].sealed = sealed
        values += 1
        guard values == secret.versions.count else {
            self.secret = secret
            return
        }
        guard store.indexes.secretNames[secret.name.folded] == nil else { throw .saved(.inconsistent("S2")) }
        store.shelve(secret)
        self.secret = nil
    }

    private mutating func keep(_ sealed: Bytes) throws(StoreError) {
        guard let staged, let piece = staged.piece, piece.deployment != .none, let content = piece.piece else {
            throw .saved(.malformed(record: records))
        }
        var deployment = store.deployments[piece.deployment] ?? Deployment(begun: staged.begun)
        let kept = Deployment.Piece(content: content, sealed: sealed)
        deployment.pieces.append(kept)
        store.weight += kept.weight
        store.deployments[piece.deployment] = deployment
        self.staged = nil
    }

    private mutating func loadEnd(_ end: StoreEnd) throws(StoreError) {
        guard end.records == UInt64(records), end.hash == hash.value else { throw .saved(.hash) }
        ended = true
    }
}
