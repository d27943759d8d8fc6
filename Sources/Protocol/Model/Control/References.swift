/// The shortest prefix that stands for an ID: short names are common, and a missing name must not match some ID.
package let leastIDPrefix = 4

extension Failure {
    /// The most IDs that an error lists.
    private static let maxListed = 10

    /// The failure for a reference that matches several objects of a kind, in Swarm's words, with their IDs.
    package init(ambiguous kind: String, _ reference: String, ids: [String]) {
        let listed = ids.prefix(Self.maxListed).joined(separator: ", ")
        self.init(
            .invalid, "\(kind) \(reference) is ambiguous (\(ids.count) matches found)",
            try: "one of these IDs: \(listed)" + (ids.count > Self.maxListed ? ", …" : ""))
    }
}
