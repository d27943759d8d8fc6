import Model

/// Bounds the work that the leader spends on new tasks in one turn, for all nodes together.
///
/// Filling in a task's placeholders can take tens of milliseconds, and a service may have thousands of tasks.
///
///     open ──allowance spent──▶ spent ──the clock moves──▶ resting ──rest over──▶ open
///
/// The rest period starts in a later turn, since the clock stands still during the turn that did the work.
struct Pacing {
    /// Bytes of plain specs; the work for placeholders is counted in the same unit.
    static let bytesPerTurn = 1 << 20
    /// One tick of consensus.
    static let rest = Duration.milliseconds(50)

    /// The bytes left in this turn. The last task may exceed them.
    var allowance = bytesPerTurn
    private var turn = Moment.zero
    private var restEnds: Moment?
    /// Nodes with new tasks that did not fit, in the order of their turns.
    private var queue: [NodeID] = []
    private var queued: Set<NodeID> = []

    mutating func advanceTurn(to now: Moment) {
        guard now > turn else { return }
        turn = now
        if allowance <= 0, restEnds == nil { restEnds = now + Self.rest }
        guard now >= restEnds ?? now else { return }
        (allowance, restEnds) = (Self.bytesPerTurn, nil)
    }

    mutating func postpone(_ node: NodeID) {
        if queued.insert(node).inserted { queue.append(node) }
    }

    /// The node that has waited longest; `nil`: no node waits, or the allowance is spent.
    mutating func resumeNext() -> NodeID? {
        guard allowance > 0, !queue.isEmpty else { return nil }
        return queued.remove(queue.removeFirst())
    }

    var nextWake: Moment? { allowance > 0 ? nil : restEnds ?? turn + .milliseconds(1) }
}
