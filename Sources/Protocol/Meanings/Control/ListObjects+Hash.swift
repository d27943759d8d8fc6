import Model

extension ListObjects {
    /// The label in which Ansible stores an unsalted hash of the content: a user who sees it can test guesses.
    package static let hashLabel = "ansible_key"

    var filtersByHash: Bool {
        filters.contains { $0.key == "label" && $0.values.contains { $0.hasPrefix(Self.hashLabel) } }
    }
}
