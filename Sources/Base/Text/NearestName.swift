/// Suggests the intended name for a mistyped one.
package enum NearestName {
    /// Words in the names of commands and options that remove something or override a refusal.
    private static let removing: Set<Substring> = ["rm", "remove", "down", "leave", "prune", "rotate", "force", "loss"]

    /// The nearest of `names` that differs from `typed` by few letters, or begins with it; `nil`: none is near.
    ///
    /// In a tie the first wins. A name that removes something is never suggested: `demote` is near `remove`.
    package static func find(_ typed: String, in names: [String]) -> String? {
        let allowed = max(1, typed.count / 3)
        var best: (name: String, distance: Int)?
        for name in names where !name.split(separator: "-").contains(where: removing.contains) {
            var distance = distance(typed, name)
            if typed.count >= 2, name.hasPrefix(typed) { distance = min(distance, 1) }
            if distance <= allowed, distance < best?.distance ?? .max { best = (name, distance) }
        }
        return best?.name
    }

    /// The edit distance: the number of letters to insert, remove, replace, or swap with a neighbour.
    static func distance(_ left: String, _ right: String) -> Int {
        let left = Array(left.unicodeScalars)
        let right = Array(right.unicodeScalars)
        // Names are short, so a long argument is not a misspelt name.
        guard left.count <= 64, right.count <= 64 else { return .max }
        var before: [Int] = []
        var previous = Array(0...right.count)
        for row in 0..<left.count {
            var current = [row + 1]
            for column in 0..<right.count {
                var cost = min(
                    previous[column + 1] + 1, current[column] + 1,
                    previous[column] + (left[row] == right[column] ? 0 : 1))
                if row > 0, column > 0, left[row] == right[column - 1], left[row - 1] == right[column] {
                    cost = min(cost, before[column - 1] + 1)
                }
                current.append(cost)
            }
            before = previous
            previous = current
        }
        return previous[right.count]
    }
}
