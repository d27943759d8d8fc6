// An acceptance must keep covering its problem, and must not cover another. If an operator accepts that service `web`
// lacks replicas, and `web` is later removed and created again, the new service's problem is open. So objects are
// compared by their IDs, and by their names only where they have no ID.

extension ProblemObject {
    package init(_ kind: String, _ name: String, id: String) {
        self.init()
        self.kind = kind
        self.name = name
        self.id = id
    }

    /// `service web`, or `cluster`.
    package var text: String { name.isEmpty ? kind : "\(kind) \(name)" }

    /// By its ID where it has one, so that a later object of the same name is another.
    package func isSame(as other: ProblemObject?) -> Bool {
        guard let other, id == other.id else { return false }
        return !id.isEmpty || hasSameName(as: other)
    }

    private func hasSameName(as other: ProblemObject) -> Bool {
        kind == other.kind && name == other.name
    }
}

extension Acceptance {
    package func covers(_ code: String, _ object: ProblemObject?) -> Bool {
        code == self.code && self.object?.isSame(as: object) == true
    }
}
