import Bytes
import Model

// The parts that the declarations of secrets and configs share.

extension Versioned {
    /// The object's share of `ReplicatedStore.weight`.
    var weight: Int { versions.reduce(1024) { $0 + $1.sealed.count + $1.data.count + $1.note.utf8.count + 128 } }

    var newestVersionText: String { newest.map { "version \($0.number)" } ?? "" }
}

struct SourceIndexes: Sendable {
    /// Sources with an overlap to end or a credential to retire.
    var releasable = OrderedMap<Source, Present>()
    /// By `warnsFrom` of the completed version.
    var expiring = OrderedMap<CompositeKey<Timestamp, Source>, Present>()
    /// By `set` of the completed version.
    var sets = OrderedMap<CompositeKey<Index, Source>, Present>()
}

extension Indexes {
    mutating func replaceVersioned<Object: Versioned>(_ old: Object?, _ new: Object?) {
        for (object, mark) in [(old, nil), (new, Present())] {
            guard let object else { continue }
            if object.releaseTime != nil { sources.releasable[object.source] = mark }
            guard let completed = object[version: object.completed] else { continue }
            if let time = completed.warnsFrom { sources.expiring[CompositeKey(time, object.source)] = mark }
            if completed.set != .zero { sources.sets[CompositeKey(completed.set, object.source)] = mark }
        }
    }
}
