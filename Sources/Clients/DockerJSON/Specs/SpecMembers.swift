import Text
import Wire

/// The members of one object of a spec, while `SpecWriter` adds them.
struct SpecMembers {
    /// What happens to a member whose value is empty: `""`, `false`, 0, `[]` or `{}`.
    enum WhenEmpty {
        /// `inspect` shows the member, and the API omits it, as Go's `omitempty` does.
        case byDialect
        case shown
        case omitted
    }

    let dialect: SpecWriter.Dialect
    private(set) var object = JSONObject()

    mutating func add(_ key: String, _ value: JSON, whenEmpty: WhenEmpty = .byDialect) {
        let showsEmpty = whenEmpty == .shown || whenEmpty == .byDialect && dialect == .inspect
        if showsEmpty || !Self.isEmpty(value) { object.append(key, value) }
    }

    mutating func add(_ key: String, _ value: String, whenEmpty: WhenEmpty = .byDialect) {
        add(key, JSON.string(value), whenEmpty: whenEmpty)
    }

    mutating func add(_ key: String, _ value: Bool, whenEmpty: WhenEmpty = .byDialect) {
        add(key, JSON.bool(value), whenEmpty: whenEmpty)
    }

    /// The API's numbers are clamped: one number beyond `int64` would make Go refuse a whole list.
    mutating func add(_ key: String, _ value: some BinaryInteger, whenEmpty: WhenEmpty = .byDialect) {
        add(key, dialect == .api ? JSON(Int64(clamping: value)) : JSON(value), whenEmpty: whenEmpty)
    }

    mutating func add(_ key: String, _ value: [String], whenEmpty: WhenEmpty = .byDialect) {
        add(key, value.dockerJSON, whenEmpty: whenEmpty)
    }

    mutating func add(_ key: String, _ value: StringMap, whenEmpty: WhenEmpty = .byDialect) {
        add(key, value.dockerJSON, whenEmpty: whenEmpty)
    }

    mutating func add(_ key: String, list: [JSON], whenEmpty: WhenEmpty = .byDialect) {
        add(key, JSON.array(list), whenEmpty: whenEmpty)
    }

    mutating func add(_ key: String, whenEmpty: WhenEmpty = .byDialect, members fill: (inout SpecMembers) -> Void) {
        var inner = SpecMembers(dialect: dialect)
        fill(&inner)
        add(key, JSON.object(inner.object), whenEmpty: whenEmpty)
    }

    /// Moves the members with these keys to the front, in this order. The others keep their order.
    mutating func moveToFront(_ keys: [String]) {
        var sorted = JSONObject()
        for key in keys {
            if let value = object[key] { sorted.append(key, value) }
        }
        for (key, value) in zip(object.keys, object.values) where !keys.contains(key) { sorted.append(key, value) }
        object = sorted
    }

    private static func isEmpty(_ value: JSON) -> Bool {
        switch value {
        case .null: true
        case .bool(let flag): !flag
        case .integer(let number): number == 0
        case .number(let number): number == 0
        case .string(let text): text.isEmpty
        case .array(let list): list.isEmpty
        case .object(let object): object.isEmpty
        }
    }
}
