import Bytes
import Model
import Wire

/// One executed request, as a snapshot keeps it. `RequestRecord` in `proto/store.proto`.
package struct RequestRecord: Message {
    var id = RequestID.none
    /// Binds the ID to one request of one actor.
    var digest = Bytes()
    var actor: UInt64 = 0
    var index = Index.zero
    /// The encoded `Outcome`: most are shorter than the struct.
    var answer = Bytes()
    var unknown = UnknownFields()

    package init() {}

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.bytes(2, "digest", &digest)
        try coder.fixed64(3, "actor", &actor)
        try coder.uint64(4, "index", &index)
        try coder.bytes(5, "answer", &answer)
        try coder.unknown(&unknown)
    }
}

/// The most recent requests in log order, so that a repeated request is answered, not executed again (S5).
///
/// A queue of chunks, shared with snapshots like a `OrderedMap`'s leaves, and an index of it that snapshots don't keep.
struct RequestMemory: Sendable {
    /// Records with their bytes side by side: buffers of their own would take twice the memory.
    private struct Chunk: Sendable {
        struct Row {
            let id: RequestID
            let actor: UInt64
            let index: Index
            let ends: (digest: Int, answer: Int, unknown: Int)
        }

        private(set) var rows: [Row] = []
        private var bytes: [UInt8] = []

        init() { rows.reserveCapacity(RequestMemory.chunkCount) }

        mutating func append(_ record: RequestRecord) {
            let ends = (add(record.digest), add(record.answer), add(Bytes(record.unknown.raw)))
            rows.append(Row(id: record.id, actor: record.actor, index: record.index, ends: ends))
        }

        private mutating func add(_ part: Bytes) -> Int {
            bytes += part
            return bytes.count
        }

        subscript(place: Int) -> RequestRecord {
            let (row, all) = (rows[place], Bytes(bytes))
            return RequestRecord {
                ($0.id, $0.actor, $0.index) = (row.id, row.actor, row.index)
                $0.digest = all.slice((place == 0 ? 0 : rows[place - 1].ends.unknown)..<row.ends.digest)
                $0.answer = all.slice(row.ends.digest..<row.ends.answer)
                guard row.ends.unknown > row.ends.answer else { return }
                $0.unknown = UnknownFields(raw: all.slice(row.ends.answer..<row.ends.unknown).array)
            }
        }
    }

    static let chunkCount = 1024

    /// All chunks are full except the first, which has lost `dropped` records, and the last.
    private var chunks: [Chunk] = []
    private var dropped = 0
    private var places: [RequestID: UInt64] = [:]
    /// The sequence number of the first record, counted since the cluster began.
    private var first: UInt64 = 0
    private(set) var count = 0
    /// The highest index of a forgotten record: a client's known index must be at least this.
    var forgotten = Index.zero

    let capacity: Int

    init(capacity: Int = StoreLimits.requests) { self.capacity = capacity }

    subscript(id: RequestID) -> RequestRecord? {
        guard let place = places[id] else { return nil }
        let offset = Int(place - first) + dropped
        return chunks[offset / Self.chunkCount][offset % Self.chunkCount]
    }

    mutating func append(_ record: RequestRecord) {
        if (dropped + count).isMultiple(of: Self.chunkCount) { chunks.append(Chunk()) }
        chunks[chunks.count - 1].append(record)
        places[record.id] = first + UInt64(count)
        count += 1
        if count > capacity { dropFirst() }
    }

    mutating func reserveCapacity(_ count: Int) { places.reserveCapacity(count) }

    private mutating func dropFirst() {
        let record = chunks[0].rows[dropped]
        places[record.id] = nil
        forgotten = record.index
        first += 1
        count -= 1
        dropped += 1
        if dropped == Self.chunkCount {
            chunks.removeFirst()
            dropped = 0
        }
    }

    /// Up to `limit` records from `offset` on, oldest first; stops once their answers total `bytes`.
    func records(from offset: Int, limit: Int, bytes: Int) -> [RequestRecord] {
        var records: [RequestRecord] = []
        var left = bytes
        for place in offset..<min(count, offset + limit) where left > 0 {
            let record = chunks[(place + dropped) / Self.chunkCount][(place + dropped) % Self.chunkCount]
            left -= record.answer.count
            records.append(record)
        }
        return records
    }

    /// The memory without its index, as a snapshot keeps it.
    var saved: RequestMemory {
        var copy = self
        copy.places = [:]
        return copy
    }
}
