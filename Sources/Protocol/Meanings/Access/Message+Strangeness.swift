import Bytes
import Model
import Wire

extension Request {
    /// Whether the request, at any depth, has a field or an enum's value that this version does not know. No rule says
    /// who may use those, and a later version would obey them.
    package var hasUnknownParts: Bool { UnknownFinder.findsSomething(in: self) }
}

private protocol MayBeUnknown {
    static func isUnknown(_ value: some Any) -> Bool
}

extension MessageKind: MayBeUnknown {
    fileprivate static func isUnknown(_ value: some Any) -> Bool {
        (value as? M).map(UnknownFinder.findsSomething) == true
    }
}

extension EnumKind: MayBeUnknown {
    fileprivate static func isUnknown(_ value: some Any) -> Bool {
        (value as? T).map { value in !T.names.contains { $0.0 == value.rawValue } } == true
    }
}

private struct UnknownFinder: Coder, OneOfCoder {
    private var isFound = false

    static func findsSomething(in message: some Message) -> Bool {
        var message = message
        var finder = UnknownFinder()
        try? message.fields(&finder)
        return finder.isFound
    }

    private mutating func examine<K: Kind>(_: K.Type, _ value: K.Value) {
        if (K.self as? any MayBeUnknown.Type)?.isUnknown(value) == true { isFound = true }
    }

    mutating func singular<K: Kind>(_ kind: K.Type, _: UInt32, _: StaticString, _ value: inout K.Value) {
        if !K.isZero(value) { examine(kind, value) }
    }

    mutating func optional<K: Kind>(_ kind: K.Type, _: UInt32, _: StaticString, _ value: inout K.Value?) {
        if let value { examine(kind, value) }
    }

    mutating func repeated<K: Kind>(_ kind: K.Type, _: UInt32, _: StaticString, _ values: inout [K.Value], packed: Bool)
    {
        for value in values { examine(kind, value) }
    }

    mutating func map<K: Kind, V: Kind>(
        _: K.Type, _ kind: V.Type, _: UInt32, _: StaticString, _ map: inout SortedMap<K.Value, V.Value>
    ) where K.Value: MapKey {
        for pair in map.pairs { examine(kind, pair.value) }
    }

    mutating func oneof<T: OneOf>(_: StaticString, _ value: inout T?) throws(WireError) { try T.members(&self, &value) }

    mutating func member<K: Kind, T: OneOf>(
        _ kind: K.Type, _: UInt32, _: StaticString, _ value: inout T?, _: (consuming K.Value) -> T,
        _ take: (T) -> K.Value?
    ) {
        if let member = value.flatMap(take) { examine(kind, member) }
    }

    func secret(_: UInt32, _: StaticString, _: inout SecretBox?) {}
    mutating func unknown(_ fields: inout UnknownFields) { if !fields.raw.isEmpty { isFound = true } }
}
