import Model

// The DNS names that a spec gives its service: its own name, its host name and its aliases. `StackBounds+Names.swift`
// decides which of them need an allowance.

extension ServiceSpec {
    /// The names that the service answers to on one of its networks, in small letters. A host name with placeholders is
    /// that of a sample task.
    package func names(on network: String) -> [String] {
        guard let attachment = task?.networks.first(where: { $0.network == network }) else { return [] }
        var hostname = task?.program?.hostname ?? ""
        if Placeholders.isTemplate(hostname) {
            var sample = Placeholders(tryOut: self)
            hostname = (try? sample.fill(hostname, "")) ?? ""
        }
        return ([name, hostname] + attachment.aliases + aliases).filter { !$0.isEmpty }.map { $0.lowercased() }.distinct
    }

    /// The aliases and the host name as they were written, in small letters.
    package var writtenNames: [String] {
        (aliases + (task?.networks ?? []).flatMap(\.aliases) + [task?.program?.hostname ?? ""]).map { $0.lowercased() }
    }
}
