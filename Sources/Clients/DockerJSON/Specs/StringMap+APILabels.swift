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

    private static func isHidden(_ key: String) -> Bool {
        key == StackLabel.namespace || key.hasPrefix(Spellings.prefix)
    }
}
