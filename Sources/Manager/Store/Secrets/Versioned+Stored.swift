import Bytes
import Model

// The parts that the declarations of secrets and configs share.

extension Versioned {
    /// The object's share of `ReplicatedStore.weight`.
    var weight: Int {
        let versions = versions
        return versions.indices.reduce(1024) {
            $0 + versions[$1].sealed.count + versions[$1].data.count + versions[$1].note.utf8.count + 128
        }
    }

    var newestVersionText: String { versions.lastNumber.map { "version \($0)" } ?? "" }
}

/// These go by position, as does other code that every update runs: a loop over the elements copies each version, with
/// its twenty references.
extension [StoredVersion] {
    var lastNumber: UInt64? { isEmpty ? nil : self[count - 1].number }

    /// Whether any version has a status of its hooks.
    var haveHooks: Bool { indices.contains { self[$0].hook?.state != nil } }

    /// Brings the heads of the contents into the cache together. A copy of the versions retains each, and an atomic operation
    /// waits for its own miss before the next can begin.
    func prefetchContents() {
        @inline(never) @_optimize(none) func keep(_: Int) {}
        keep(indices.reduce(0) { $0 &+ self[$1].sealed.owner.count })
    }

    func place(of number: UInt64) -> Int? { indices.reversed().first { self[$0].number == number } }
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
    mutating func markVersioned(_ object: some Versioned, _ mark: Present?) {
        if object.releaseTime != nil { sources.releasable[object.source] = mark }
        let versions = object.versions
        guard let place = versions.place(of: object.completed) else { return }
        if let time = versions[place].warnsFrom { sources.expiring[CompositeKey(time, object.source)] = mark }
        if versions[place].set != .zero { sources.sets[CompositeKey(versions[place].set, object.source)] = mark }
    }
}
