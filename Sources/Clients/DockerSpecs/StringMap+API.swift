import Model
import Wire

extension StringMap {
    /// The labels as Docker's clients see them: a stack has Docker's label alone, and spellings are hidden.
    package var apiLabels: StringMap {
        guard contains(where: { Self.isHidden($0.key) }) else { return self }
        var shown = StringMap()
        for (key, value) in pairs where !Self.isHidden(key) { shown[key] = value }
        if let stack = self[StackLabel.namespace] { shown[StackLabel.dockerNamespace] = stack }
        return shown
    }

    /// The labels to store for those that a client sent. Docker's label chooses the stack of a new object only.
    ///
    /// - Parameter held: the object's labels; `nil`: it is new.
    package func storedLabels(held: StringMap?) -> StringMap {
        if let held, held.apiLabels == self { return held }
        var stored = self
        let stack = held == nil ? self[StackLabel.dockerNamespace] : held?[StackLabel.namespace]
        stored[StackLabel.namespace] = stack == "" ? nil : stack
        if let stack { stored[StackLabel.dockerNamespace] = stack }
        return stored
    }

    /// Sorts first, since inserting many pairs out of order takes quadratic time.
    init(sorting pairs: [Pair]) {
        self.init()
        for (key, value) in pairs.sorted(by: { String.precedes($0.key, $1.key) }) { self[key] = value }
    }

    private static func isHidden(_ key: String) -> Bool {
        key == StackLabel.namespace || key.hasPrefix(Spellings.prefix)
    }
}
