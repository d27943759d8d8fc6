/// The fewest digits that stand for an ID: shorter names are many, and a missing one must not mean something else.
package let leastIDPrefix = 4

extension Failure {
    /// IDs that an error lists.
    private static let mostListed = 10

    /// For a reference that means several objects of a kind, in Swarm's words, with their IDs.
    package init(ambiguous kind: String, _ reference: String, ids: [String]) {
        let listed = ids.prefix(Self.mostListed).joined(separator: ", ")
        self.init(
            .invalid, "\(kind) \(reference) is ambiguous (\(ids.count) matches found)",
            try: "one of these IDs: \(listed)" + (ids.count > Self.mostListed ? ", …" : ""))
    }
}
