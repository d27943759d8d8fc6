import Model

/// The leader's view of one member's log, and the appends in flight to that member.
///
///     probe ──acknowledged──▶ replicate
///       ▲  ◀──refused, lost──    │
///       │                        │ its next entry is compacted away
///       └──arrived or lost── snapshot
struct Progress {
    enum Flow: Equatable { case probe, replicate, snapshot }

    let id: MemberID
    var flow = Flow.probe
    /// The last index known to be durable there and equal to ours.
    var match = Index.zero
    /// The next index to send.
    var next: Index
    /// The member's life to which this progress applies; 0: not yet known.
    var life: UInt64 = 0
    /// Whether the member's disk has room for entries, as last reported.
    var hasRoom = true
    /// Whether the member lacks entries that it once had, as last reported.
    var isRecovering = false
    /// The log's base when a snapshot was sent: the member will continue after that index.
    var snapshotBase = Index.zero
    /// Ticks since the member was last heard from. A new member starts at 0, or adding it could depose the leader.
    var silence: UInt64 = 0
    /// Probing: one append is out, nothing more until an answer or a heartbeat's answer.
    var isPaused = false
    /// The next append goes out even if it is empty, and even if the window is full.
    var isDue = false
    /// The commit index last sent to the member.
    var sentCommit = Index.zero
    /// The last heartbeat round that the member answered.
    var round: UInt64 = 0
    var window = Window()

    init(id: MemberID, next: Index) {
        self.id = id
        self.next = next
    }

    /// Whether an append may be sent now; when the window is full, it must be an empty one.
    func takesAppends(_ settings: Consensus.Settings) -> Bool {
        switch flow {
        case .probe: !isPaused
        case .replicate: isDue || !window.isFull(settings)
        case .snapshot: false
        }
    }

    func isFull(_ settings: Consensus.Settings) -> Bool { flow == .replicate && window.isFull(settings) }

    /// Records a sent append: its last index, the weight of its entries if it has any, and the leader's commit.
    mutating func appendSent(through last: Index, bytes: Int, commit: Index) {
        isDue = false
        sentCommit = max(sentCommit, min(commit, last))
        switch flow {
        case .probe: isPaused = true
        case .replicate where last >= next:
            next = last.next
            window.addInflight(last: last, bytes: bytes)
        case .replicate, .snapshot: break
        }
    }

    mutating func becomeProbing(from index: Index) {
        flow = .probe
        isPaused = false
        next = max(index, match.next)
        sentCommit = .zero
        window.reset()
    }

    mutating func becomeReplicating() {
        flow = .replicate
        isPaused = false
        next = match.next
        window.reset()
    }

    /// Probes for the end of the member's log again: it restarted, and may have lost acknowledged entries.
    ///
    /// A snapshot transfer in progress stays pending until its outcome is reported.
    mutating func resetAfterRestart(next: Index) {
        match = .zero
        self.next = next
        if flow != .snapshot {
            becomeProbing(from: next)
            isDue = true
        }
    }

    /// The index after which the member still needs entries, unless it is sent another snapshot.
    var needs: Index { flow == .snapshot ? snapshotBase : match }

    mutating func awaitSnapshot(from base: Index) {
        snapshotBase = base
        flow = .snapshot
        isPaused = false
        window.reset()
    }

    /// Records an acknowledgement; returns whether it advanced `match`.
    mutating func advanceMatch(_ index: Index) -> Bool {
        guard index > match else { return false }
        match = index
        next = max(next, index.next)
        window.free(through: index)
        return true
    }
}

/// Appends on their way to one member: how many, and how many bytes.
struct Window {
    private var sent: [(last: Index, bytes: Int)] = []
    private var freed = 0
    private(set) var bytes = 0

    var count: Int { sent.count - freed }
    var isSound: Bool { bytes == sent[freed...].reduce(0) { $0 + $1.bytes } }

    func isFull(_ settings: Consensus.Settings) -> Bool {
        count >= settings.maxInflightMessages || bytes >= settings.maxInflightBytes
    }

    mutating func addInflight(last: Index, bytes: Int) {
        sent.append((last, bytes))
        self.bytes += bytes
    }

    mutating func free(through index: Index) {
        while freed < sent.count, sent[freed].last <= index {
            bytes -= sent[freed].bytes
            freed += 1
        }
        if freed == sent.count {
            sent.removeAll(keepingCapacity: true)
            freed = 0
        } else if freed > 64 {
            sent.removeFirst(freed)
            freed = 0
        }
    }

    mutating func reset() {
        sent.removeAll(keepingCapacity: true)
        freed = 0
        bytes = 0
    }
}
