import Bytes
import Model

/// A pair of keys, ordered by the first, then the second: a many-to-many index is a shelf of these.
struct CompositeKey<First: Comparable & Hashable & Sendable, Second: Comparable & Hashable & Sendable>: Comparable,
    Hashable,
    Sendable
{
    var first: First
    var second: Second

    init(_ first: First, _ second: Second) {
        self.first = first
        self.second = second
    }

    static func < (left: Self, right: Self) -> Bool {
        left.first == right.first ? left.second < right.second : left.first < right.first
    }
}

struct Present: Sendable {}

/// Lookups by name and by reference that avoid a scan of all objects. Derived from the objects alone.
@usableFromInline
struct Indexes: Sendable {
    var secretNames: [String: SecretID] = [:]
    var configNames: [String: ConfigID] = [:]
    var serviceNames: [String: ServiceID] = [:]
    var tasksByNode = OrderedMap<CompositeKey<NodeID, TaskID>, Present>()
    var tasksByService = OrderedMap<CompositeKey<ServiceID, TaskID>, Present>()
    /// Tasks that have not ended.
    var tasksBySecret = OrderedMap<CompositeKey<SecretID, TaskID>, Present>()
    var tasksByConfig = OrderedMap<CompositeKey<ConfigID, TaskID>, Present>()
    /// Covers current specs, and the specs that a running update may roll back to.
    var servicesBySecret = OrderedMap<CompositeKey<SecretID, ServiceID>, Present>()
    var servicesByConfig = OrderedMap<CompositeKey<ConfigID, ServiceID>, Present>()
    /// By folded name, which several rows may have.
    var nodesByName = OrderedMap<CompositeKey<String, NodeID>, Present>()
    /// By the key of the newest credential; each list is ordered.
    var nodesByKey: [Bytes: [NodeID]] = [:]
    /// The number of rows whose role is worker.
    var workerRows = 0
    var standings: [NodeCategory: Int] = [:]
    @usableFromInline var nodesByMember: [MemberID: NodeID] = [:]
    /// The number of services and live tasks that use each user ordinal.
    var ordinals: [UInt32: Int] = [:]
    /// The number of versions whose envelopes each payload key wraps.
    var payloadEpochs: [UInt32: Int] = [:]
    var footprint = Footprint()
    var activeRollouts = OrderedMap<RolloutID, Present>()
    /// By the entry that ended them.
    var endedRollouts = OrderedMap<CompositeKey<Index, RolloutID>, Present>()
    /// Sources with an overlap to end or a credential to retire.
    var releasable = OrderedMap<Source, Present>()
    var secretsWithDueHooks = OrderedMap<SecretID, Present>()
    /// By `warnsFrom` of the completed version.
    var expiring = OrderedMap<CompositeKey<Timestamp, Source>, Present>()
    /// By `set` of the completed version.
    var sets = OrderedMap<CompositeKey<Index, Source>, Present>()

    mutating func replace(_ old: Node?, _ new: Node?) {
        if let old { nodesByName[CompositeKey(old.name.folded, old.id)] = nil }
        if let new { nodesByName[CompositeKey(new.name.folded, new.id)] = Present() }
        footprint.replace(spec: old?.spec, new?.spec)
        if let old, old.member != .none { nodesByMember[old.member] = nil }
        if let new, new.member != .none { nodesByMember[new.member] = new.id }
        if let old {
            let others = nodesByKey[old.key]?.filter { $0 != old.id } ?? []
            nodesByKey[old.key] = others.isEmpty ? nil : others
            if old.role == .worker { workerRows -= 1 }
            standings.addCount(-1, of: NodeCategory(old))
        }
        if let new {
            nodesByKey[new.key] = (nodesByKey[new.key, default: []] + [new.id]).sorted()
            if new.role == .worker { workerRows += 1 }
            standings.addCount(1, of: NodeCategory(new))
        }
    }

    mutating func replace(_ old: Secret?, _ new: Secret?) {
        footprint.replace(spec: old?.spec, new?.spec)
        if let old { secretNames[old.name.folded] = nil }
        if let new { secretNames[new.name.folded] = new.id }
        replaceVersioned(old, new)
        if let old, old.hasDueHook { secretsWithDueHooks[old.id] = nil }
        if let new, new.hasDueHook { secretsWithDueHooks[new.id] = Present() }
        for version in new?.versions ?? [] { payloadEpochs.addCount(1, of: ValueEnvelope.epoch(of: version.sealed)) }
        for version in old?.versions ?? [] { payloadEpochs.addCount(-1, of: ValueEnvelope.epoch(of: version.sealed)) }
    }

    mutating func replace(_ old: Config?, _ new: Config?) {
        footprint.replace(spec: old?.spec, new?.spec)
        if let old { configNames[old.name.folded] = nil }
        if let new { configNames[new.name.folded] = new.id }
        replaceVersioned(old, new)
    }

    private mutating func replaceVersioned<Object: Versioned>(_ old: Object?, _ new: Object?) {
        for (object, mark) in [(old, nil), (new, Present())] {
            guard let object else { continue }
            if object.releaseTime != nil { releasable[object.source] = mark }
            guard let completed = object[version: object.completed] else { continue }
            if let time = completed.warnsFrom { expiring[CompositeKey(time, object.source)] = mark }
            if completed.set != .zero { sets[CompositeKey(completed.set, object.source)] = mark }
        }
    }

    mutating func replace(_ old: Rollout?, _ new: Rollout?) {
        for (rollout, mark) in [(old, nil), (new, Present())] {
            guard let rollout else { continue }
            if rollout.state.hasEnded {
                endedRollouts[CompositeKey(rollout.meta?.revision ?? .zero, rollout.id)] = mark
            } else {
                activeRollouts[rollout.id] = mark
            }
        }
    }

    mutating func replace(_ old: Service?, _ new: Service?) {
        footprint.replace(old, new)
        if let old {
            serviceNames[old.name.folded] = nil
            for id in old.namedSecrets { servicesBySecret[CompositeKey(id, old.id)] = nil }
            for id in old.namedConfigs { servicesByConfig[CompositeKey(id, old.id)] = nil }
            ordinals.addCount(-1, of: old.userOrdinal)
        }
        if let new {
            serviceNames[new.name.folded] = new.id
            for id in new.namedSecrets { servicesBySecret[CompositeKey(id, new.id)] = Present() }
            for id in new.namedConfigs { servicesByConfig[CompositeKey(id, new.id)] = Present() }
            ordinals.addCount(1, of: new.userOrdinal)
        }
    }

    mutating func replace(_ old: StoredTask?, _ new: StoredTask?) {
        if let old, new == nil { footprint.countTask(old, -1) }
        if let new, old == nil { footprint.countTask(new, 1) }
        let oldNode = old?.nodeID ?? .none
        let newNode = new?.nodeID ?? .none
        if let old, oldNode != newNode, oldNode != .none { tasksByNode[CompositeKey(oldNode, old.id)] = nil }
        if let new, oldNode != newNode, newNode != .none { tasksByNode[CompositeKey(newNode, new.id)] = Present() }
        if let old, new == nil { tasksByService[CompositeKey(old.serviceID, old.id)] = nil }
        if let new, old == nil { tasksByService[CompositeKey(new.serviceID, new.id)] = Present() }
        let wasAlive = old?.isAlive ?? false
        let isAlive = new?.isAlive ?? false
        guard wasAlive != isAlive, let task = new ?? old else { return }
        for id in task.spec.secretIDs { tasksBySecret[CompositeKey(id, task.id)] = isAlive ? Present() : nil }
        for id in task.spec.configIDs { tasksByConfig[CompositeKey(id, task.id)] = isAlive ? Present() : nil }
        ordinals.addCount(isAlive ? 1 : -1, of: task.userOrdinal)
    }
}

extension Dictionary where Value == Int {
    /// A key whose count reaches zero is removed.
    fileprivate mutating func addCount(_ change: Int, of key: Key) {
        let count = self[key, default: 0] + change
        self[key] = count == 0 ? nil : count
    }
}

extension OrderedMap where Value == Present {
    /// The second keys that are paired with `first`, ascending.
    func secondKeys<First, Second>(of first: First, from lowest: Second) -> [Second]
    where Key == CompositeKey<First, Second> {
        var found: [Second] = []
        scan(from: CompositeKey(first, lowest)) { key, _ in
            guard key.first == first else { return false }
            found.append(key.second)
            return true
        }
        return found
    }
}
