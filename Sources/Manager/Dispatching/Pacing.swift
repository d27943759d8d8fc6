import Model

/// Bounds the work that the leader spends on assignments in one turn, for all nodes together.
///
/// Filling in a task's placeholders can take tens of milliseconds, and a service may have thousands of tasks.
///
///     open ──allowance spent──▶ spent ──the clock moves──▶ resting ──rest over──▶ open
///
/// The rest period starts in a later turn, since the clock stands still during the turn that did the work.
///
/// One entry may also change the assignments of ten thousand nodes. Those beyond a turn's share follow in the next
/// turns, without a rest: it is enough that consensus and heartbeats are served in between.
struct Pacing {
    /// Bytes of plain specs; the work for placeholders is counted in the same unit.
    static let bytesPerTurn = 1 << 20
    /// One tick of consensus.
    static let rest = Duration.milliseconds(50)
    /// About 10 ms of work.
    static let assignmentsPerTurn = 128

    /// The bytes left in this turn. The last task may exceed them.
    var allowance = bytesPerTurn
    private var assignmentsLeft = assignmentsPerTurn
    private var turn = Moment.zero
    private var restEnds: Moment?
    /// Nodes with new tasks that did not fit.
    private var postponed = NodeQueue()
    /// Nodes whose assignments found their turn full.
    private var deferred = NodeQueue()

    mutating func advanceTurn(to now: Moment) {
        guard now > turn else { return }
        turn = now
        assignmentsLeft = Self.assignmentsPerTurn
        if allowance <= 0, restEnds == nil { restEnds = now + Self.rest }
        guard now >= restEnds ?? now else { return }
        allowance = Self.bytesPerTurn
        restEnds = nil
    }

    /// Whether this turn has room to begin an assignment; if not, `resumeDeferred` returns the node in a later one.
    mutating func admitAssignment(of node: NodeID) -> Bool {
        guard assignmentsLeft > 0 else {
            deferred.append(node)
            return false
        }
        assignmentsLeft -= 1
        return true
    }

    var hasDeferred: Bool { !deferred.isEmpty }

    mutating func resumeDeferred() -> NodeID? { assignmentsLeft > 0 ? deferred.popFirst() : nil }

    mutating func postpone(_ node: NodeID) { postponed.append(node) }

    /// The postponed node that has waited longest; `nil`: no node waits, or the allowance is spent.
    mutating func resumePostponed() -> NodeID? { allowance > 0 ? postponed.popFirst() : nil }

    var nextWake: Moment? {
        guard deferred.isEmpty else { return turn + .milliseconds(1) }
        return allowance > 0 ? nil : restEnds ?? turn + .milliseconds(1)
    }
}

/// Nodes in the order of their arrival, each once.
private struct NodeQueue {
    private var order: ArraySlice<NodeID> = []
    private var members: Set<NodeID> = []

    var isEmpty: Bool { order.isEmpty }

    mutating func append(_ node: NodeID) {
        if members.insert(node).inserted { order.append(node) }
    }

    mutating func popFirst() -> NodeID? { order.popFirst().flatMap { members.remove($0) } }
}
