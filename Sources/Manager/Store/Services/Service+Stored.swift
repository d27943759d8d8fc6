import Bytes
import Model
import Wire

extension Service: StoredObject {
    static var savedAs: SavedKind { .service }
    var rowKey: ServiceID { id }
    var watchedAs: Change.Object { .service(id) }

    static func rows(in store: borrowing ReplicatedStore) -> OrderedMap<ServiceID, Service> { store.services }

    static func replace(_ old: Service?, with new: Service?, at id: ServiceID, in store: inout ReplicatedStore) {
        store.indexes.replace(old, new)
        store.indexes.networks.replace(old, new)
        store.indexes.services.stacks.replace(old, new)
        store.services[id] = new
    }

    /// The record names the secrets, since a user who gives a secret to a service can read it.
    func auditDetail(in store: borrowing ReplicatedStore) -> String {
        let secrets = store.secrets
        let names = (spec?.task).secretIDs.compactMap { secrets[$0]?.name }
        let uses = names.isEmpty ? [] : ["uses " + names.joined(separator: ",")]
        return (uses + (kind == .grant ? [store.nodesText(of: self)] : [])).joined(separator: " ")
    }

    func save(to saved: inout SavedStore) throws(Failure) {
        try saved.addRow(self, unlessOmitted: WorkItem(.saving, id, meta?.specRevision))
    }

    static func load(_ body: Bytes, into loader: inout StoreLoader) throws(StoreError) {
        let service = try loader.decodeNewRow(Service.self, body)
        try StoreLoader.checkName(service.name, isNotIn: loader.store.indexes.services.byName)
        loader.insertRow(service)
    }
}

// MARK: - Indexes

struct ServiceIndexes: Sendable {
    var byName: [String: ServiceID] = [:]
    var stacks = StackIndexes()
    var grants = OrderedMap<ServiceID, Present>()
    var global = OrderedMap<ServiceID, Present>()
    var held = OrderedMap<ServiceID, Present>()
    /// Covers previous specs.
    var byPreviousSource = OrderedMap<CompositeKey<Source, ServiceID>, Present>()
    /// Covers current specs, and those that a running update may roll back to, and those that run while a deploy is held.
    var bySecret = OrderedMap<CompositeKey<SecretID, ServiceID>, Present>()
    var byConfig = OrderedMap<CompositeKey<ConfigID, ServiceID>, Present>()
}

extension Indexes {
    fileprivate mutating func replace(_ old: Service?, _ new: Service?) {
        footprint.replace(old, new)
        // A change that is tried on a copy of the store would otherwise copy the indexes.
        guard old?.indexed != new?.indexed else { return }
        if let old {
            services.byName[old.name.folded] = nil
            if old.kind == .grant { services.grants[old.id] = nil }
            for id in old.namedSecrets { services.bySecret[CompositeKey(id, old.id)] = nil }
            for id in old.namedConfigs { services.byConfig[CompositeKey(id, old.id)] = nil }
            services.global[old.id] = nil
            services.held[old.id] = nil
            for source in old.previousSources { services.byPreviousSource[CompositeKey(source, old.id)] = nil }
            ordinals.addCount(-1, of: old.userOrdinal)
        }
        if let new {
            services.byName[new.name.folded] = new.id
            if new.kind == .grant { services.grants[new.id] = Present() }
            for id in new.namedSecrets { services.bySecret[CompositeKey(id, new.id)] = Present() }
            for id in new.namedConfigs { services.byConfig[CompositeKey(id, new.id)] = Present() }
            if new.spec?.global != nil { services.global[new.id] = Present() }
            if new.hold != nil { services.held[new.id] = Present() }
            for source in new.previousSources { services.byPreviousSource[CompositeKey(source, new.id)] = Present() }
            ordinals.addCount(1, of: new.userOrdinal)
        }
    }
}

extension Service {
    /// The parts of a service that `ServiceIndexes` and the ordinals depend on.
    fileprivate struct Indexed: Equatable {
        var name: String
        var marks: [Bool]
        var secrets: [SecretID]
        var configs: [ConfigID]
        var previous: [Source]
        var ordinal: UInt32
    }

    fileprivate var indexed: Indexed {
        Indexed(
            name: name, marks: [kind == .grant, spec?.global != nil, hold != nil], secrets: Array(namedSecrets),
            configs: Array(namedConfigs), previous: previousSources, ordinal: userOrdinal)
    }

    fileprivate var previousSources: [Source] {
        guard let previousSpec else { return [] }
        return previousSpec.task.secretIDs.map(Source.secret) + previousSpec.task.configIDs.map(Source.config)
    }
}
