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
    typealias PlacedTask = (task: TaskID, node: NodeID)

    /// Bytes of plain specs; the work for placeholders is counted in the same unit.
    static let bytesPerTurn = 1 << 20
    /// One tick of consensus.
    static let rest = Duration.milliseconds(50)
    /// About 10 ms of work.
    static let assignmentsPerTurn = 64
    /// So many tasks in an assignment cost as much as another assignment.
    static let tasksPerAssignment = 4
    /// About 2 ms of work, and as many tasks as a node can have.
    static let placementsPerTurn = 1024
    /// To list so many tasks costs as much as one of those. The entry that has changed a secret has examined them too.
    static let listedPerPlacement = 8

    /// The bytes left in this turn. The last task may exceed them.
    var allowance = bytesPerTurn
    private var assignmentsLeft = assignmentsPerTurn
    private var turn = Moment.zero
    private var restEnds: Moment?
    /// Nodes with new tasks that did not fit.
    private var postponed = NodeQueue()
    /// Nodes whose assignments found their turn full.
    private var deferred = NodeQueue()
    /// The secrets and configs that have changed since `placements` was listed.
    private var sources: Set<Source> = []
    /// The tasks that may be due other versions, and whose nodes have not been notified yet.
    private var placements: ArraySlice<PlacedTask> = []
    private var placementsLeft = placementsPerTurn

    mutating func advanceTurn(to now: Moment) {
        guard now > turn else { return }
        turn = now
        assignmentsLeft = Self.assignmentsPerTurn
        placementsLeft = Self.placementsPerTurn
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

    /// Counts the tasks of an assignment that was planned.
    mutating func chargeTasks(_ count: Int) { assignmentsLeft -= count / Self.tasksPerAssignment }

    mutating func noticeSources(_ changed: [Source]) { sources.formUnion(changed) }

    /// This turn's share of the tasks that use a changed secret or config.
    mutating func takePlacements(_ list: (Source) -> [PlacedTask]) -> ArraySlice<PlacedTask> {
        if placements.isEmpty {
            guard !sources.isEmpty else { return [] }
            placements = sources.sorted().flatMap(list)[...]
            sources = []
            placementsLeft = max(0, placementsLeft - placements.count / Self.listedPerPlacement)
        }
        let share = placements.prefix(placementsLeft)
        placements = share.count == placements.count ? [] : placements.dropFirst(share.count)
        placementsLeft -= share.count
        return share
    }

    var hasDeferred: Bool { !deferred.isEmpty || !placements.isEmpty || !sources.isEmpty }

    mutating func resumeDeferred() -> NodeID? { assignmentsLeft > 0 ? deferred.popFirst() : nil }

    mutating func postpone(_ node: NodeID) { postponed.append(node) }

    /// The postponed node that has waited longest; `nil`: no node waits, or the allowance is spent.
    mutating func resumePostponed() -> NodeID? { allowance > 0 ? postponed.popFirst() : nil }

    var nextWake: Moment? {
        guard !hasDeferred else { return turn + .milliseconds(1) }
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
