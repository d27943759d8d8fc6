import Model

extension Leftover {
    /// Whether it is a spec, a config or a driver, which an administrator must replace or accept.
    package var needsReview: Bool { !["task", "secret", "key"].contains(kind) }
}

extension [Leftover] {
    /// Such as `ann may know secret shop_key, and could have changed task shop_web.1`.
    ///
    /// - Parameter bytes: for the names. Each kind gets an equal share of what the shorter lists leave.
    package func sentence(about user: String, bytes: Int) -> String {
        let kinds = ["secret", "service", "grant", "config", "driver", "task"]
        let lists = kinds.map { kind in filter { $0.kind == kind }.map(\.name) }
        func size(_ names: [String]) -> Int { names.reduce(0) { $0 + $1.utf8.count + 2 } }
        var room = bytes
        var phrases = [String](repeating: "", count: kinds.count)
        let filled = lists.indices.filter { !lists[$0].isEmpty }.sorted { size(lists[$0]) < size(lists[$1]) }
        for (done, index) in filled.enumerated() {
            var shown = lists[index]
            let share = room / (filled.count - done)
            while shown.count > 1, size(shown) > share { shown.removeLast() }
            room -= size(shown)
            phrases[index] =
                "\(kinds[index])\(lists[index].count > 1 ? "s" : "") \(shown.joined(separator: ", "))"
                + (shown.count < lists[index].count ? " and more" : "")
        }
        let changed = phrases.dropFirst().filter { !$0.isEmpty }.joined(separator: "; ")
        let known = (filter { $0.kind == "key" }.map(\.name) + [phrases[0]]).filter { !$0.isEmpty }
        let parts = [
            known.isEmpty ? "" : "may know \(known.joined(separator: " and "))",
            changed.isEmpty ? "" : "could have changed \(changed)",
        ]
        return "\(user) " + parts.filter { !$0.isEmpty }.joined(separator: ", and ")
    }
}
