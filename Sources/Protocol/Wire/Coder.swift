import Bytes

/// One walk over a message's fields: decoding, sizing, encoding, describing or generating.
///
/// A field has a kind (`Kind`: how its value is encoded) and a label. `singular` fields are written unless their bit
/// pattern is zero; `optional` ones (submessages too) and members of a `oneof` whenever present; `repeated` ones
/// element by element, numbers packed. `proto/README.md` specifies the bytes. Messages call the named functions
/// (`uint64`, `string`, `messages`), which select the kind.
public protocol Coder {
    mutating func singular<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value
    ) throws(WireError)
    mutating func optional<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value?
    ) throws(WireError)
    /// `packed` says how numbers are written; they are read either way.
    mutating func repeated<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout [K.Value], packed: Bool
    ) throws(WireError)
    mutating func map<K: Kind, V: Kind>(
        _ key: K.Type, _ element: V.Type, _ number: UInt32, _ name: StaticString,
        _ value: inout SortedMap<K.Value, V.Value>
    ) throws(WireError) where K.Value: MapKey

    /// An optional submessage behind a pointer. By default it is shown to `optional`.
    mutating func boxed<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>) throws(WireError)

    /// A `bytes` field that holds a secret: decoded from the receive buffer into locked memory and nowhere else, at
    /// most `Limits.secretBytes`. Empty and absent are both `nil`.
    ///
    /// The encoded message is as secret as the field: use `encodedSecret()`.
    mutating func secret(_ number: UInt32, _ name: StaticString, _ value: inout SecretBox?) throws(WireError)

    /// A `oneof`.
    mutating func oneof<T: OneOf>(_ name: StaticString, _ value: inout T?) throws(WireError)

    /// Keeps fields that only a newer version knows. The last call in messages that are stored or forwarded.
    mutating func unknown(_ value: inout UnknownFields) throws(WireError)

    /// Drops unknown fields. The last call in every other message, which ends at the next hop.
    mutating func dropUnknown()
}

extension Coder {
    /// Does nothing: a decoder skips every tag that no field consumes.
    @inlinable
    @inline(__always)
    public mutating func dropUnknown() {}
}
