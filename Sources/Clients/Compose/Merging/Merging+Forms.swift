import Meanings
import Model

// MARK: - Lists and mappings that stand for each other

extension Merging {
    /// `KEY=value` items as a mapping; without `=` the value is null.
    static func pairs(_ items: [YAMLNode]) -> YAMLMapping {
        var mapping = YAMLMapping()
        for item in items {
            guard case .scalar(let scalar) = item.content else { continue }
            // As characters, the sign would form one with a combining mark after it.
            let hasValue = scalar.text.utf8.contains(UInt8(ascii: "="))
            let value = hasValue ? Scalar(scalar.text.variableValue, isPlain: false) : .null
            mapping.set(scalar.text.variableName, YAMLNode(.scalar(value), item.mark), at: item.mark)
        }
        return mapping
    }

    /// Each value, or each item of a list value, as `key=value`; any other node is unchanged.
    static func lines(_ mapping: YAMLMapping) -> [YAMLNode] {
        mapping.pairs.flatMap { pair -> [YAMLNode] in
            let values = if case .sequence(let items) = pair.value.content { items } else { [pair.value] }
            return values.map { value in
                guard case .scalar(let scalar) = value.content else { return value }
                return YAMLNode(.scalar(Scalar("\(pair.key)=\(scalar.text)", isPlain: false)), value.mark)
            }
        }
    }
}
