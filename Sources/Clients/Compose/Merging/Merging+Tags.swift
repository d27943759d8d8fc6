// MARK: - !reset and !override

extension Merging {
    /// A file's tree as it is merged: without tags, without the values of `!reset`, and with each list item once.
    static func resolved(_ node: YAMLNode, path: [String] = []) -> YAMLNode {
        var node = node
        node.tag = ""
        switch node.content {
        case .scalar: break
        case .sequence(let items):
            let kept = items.filter { $0.tag != "!reset" }.map { resolved($0, path: path + ["[]"]) }
            node.content = .sequence(MergeRule(path).itemKind?.unique(kept) ?? kept)
        case .mapping(let mapping):
            node.content = .mapping(mapping.filter { $0.value.tag != "!reset" })
            return node.mappingValues { resolved($0.value, path: path + [$0.key]) }
        }
        return node
    }

    /// Removes from `base` each key that has a tag in `tagged`. The value of an `!override` is then merged like a new one.
    ///
    /// - Parameter isIncluded: whether `base` has been included by the file of `tagged`.
    mutating func removeTagged(_ tagged: YAMLNode, from base: YAMLNode, path: [String] = [], isIncluded: Bool = false)
        -> YAMLNode
    {
        let removed = Set(tagged.pairs.filter { !$0.value.tag.isEmpty }.map(\.key))
        switch base.content {
        case .scalar: return base
        case .sequence(let items):
            let rule = MergeRule(path)
            let names = items.map(rule.entryName)
            // Compose has turned the other lists into mappings by now.
            if rule == .pairs || rule == .hosts { noteExtraTags(names.compactMap(\.self), removed, path) }
            let kept = zip(items, names).filter { _, name in name.map(removed.contains) != true }
            return YAMLNode(.sequence(kept.map(\.0)), base.mark)
        case .mapping(let mapping):
            if isIncluded, path.count < 2 { noteExtraTags(mapping.pairs.map(\.key), removed, path) }
            return base.keepingKeys { !removed.contains($0) }.mappingValues { pair in
                guard let inner = tagged[pair.key] else { return pair.value }
                return removeTagged(inner, from: pair.value, path: path + [pair.key], isIncluded: isIncluded)
            }
        }
    }

    private mutating func noteExtraTags(_ names: [String], _ removed: Set<String>, _ path: [String]) {
        extraTags += names.filter(removed.contains).map { (path + [$0]).joined(separator: ".") }
    }
}
