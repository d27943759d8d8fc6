import Model

/// The sessions by node. A session is read and changed in place, whereas a dictionary would move all of it for each field.
struct SessionTable {
    private var places: [NodeID: Int] = [:]
    /// The first element stands for every node without a session, and is always `nil`.
    private(set) var slots: [WorkerSession?] = [nil]
    private var free: [Int] = []

    subscript(node: NodeID) -> WorkerSession? {
        @inline(__always) _read { yield slots[places[node] ?? 0] }
        @inline(__always) _modify {
            let place = places[node] ?? 0
            yield &slots[place]
            if (slots[place]?.rank == nil) != (place == 0) { addOrRemove(node) }
        }
    }

    func isDue(_ node: NodeID) -> Bool {
        places[node].map { slots[$0]!.isDue } ?? false
    }

    /// Asks a question of every place in `slots` now, and tells the answers by node.
    func answers(to question: (Int) -> Bool) -> @Sendable (NodeID) -> Bool {
        let answers = slots.indices.map(question)
        return { [places] in answers[places[$0] ?? 0] }
    }

    /// Moves a session out of the table, where it is missing until `takeBack`.
    mutating func lendSession(of node: NodeID) -> WorkerSession? { slots[places[node] ?? 0].take() }

    mutating func takeBack(_ session: consuming WorkerSession, of node: NodeID) {
        slots[places[node]!] = consume session
    }

    private mutating func addOrRemove(_ node: NodeID) {
        if let place = places.removeValue(forKey: node) { return free.append(place) }
        if free.isEmpty { slots.append(nil) }
        let place = free.popLast() ?? slots.count - 1
        slots.swapAt(0, place)
        places[node] = place
    }
}
