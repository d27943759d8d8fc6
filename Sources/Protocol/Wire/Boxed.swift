/// An optional submessage that is usually absent, kept behind a pointer.
///
/// An inline `Optional` takes the room of the whole submessage in every stored row, and is moved with every copy. Show
/// the field to a coder by its wrapper, as in `coder.message(6, "rotation", &_rotation)`: the property itself is
/// computed, so a walk that only reads would write it back.
@frozen
@propertyWrapper
public enum Boxed<M: Message>: Equatable, Sendable {
    case absent
    indirect case present(M)

    @inlinable
    public init(wrappedValue: M?) {
        if let wrappedValue { self = .present(wrappedValue) } else { self = .absent }
    }

    @inlinable
    public var wrappedValue: M? {
        get { if case .present(let message) = self { message } else { nil } }
        set { self = Boxed(wrappedValue: newValue) }
    }
}

extension Coder {
    @inlinable
    @inline(__always)
    public mutating func message<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>)
        throws(WireError)
    {
        try boxed(number, name, &value)
    }

    /// Walks a copy, and stores it only if the walk has changed it.
    public mutating func boxed<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>)
        throws(WireError)
    {
        let copy = try walkCopy(number, name, value)
        if copy != value.wrappedValue { value.wrappedValue = copy }
    }
}

// MARK: - The codec's own coders, which skip an absent field at once

extension Sizer {
    @inlinable
    @inline(__always)
    public mutating func boxed<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>)
        throws(WireError)
    {
        if case .present = value { try walkCopy(number, name, value) }
    }
}

extension Encoder {
    @inlinable
    @inline(__always)
    public mutating func boxed<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>)
        throws(WireError)
    {
        if case .present = value { try walkCopy(number, name, value) }
    }
}

extension Decoder {
    @inlinable
    @inline(__always)
    public mutating func boxed<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>)
        throws(WireError)
    {
        guard tag == number << 3 | WireType.length else { return }
        try merge(number, name, into: &value)
    }

    @inlinable
    @inline(never)
    mutating func merge<M: Message>(_ number: UInt32, _ name: StaticString, into value: inout Boxed<M>)
        throws(WireError)
    {
        // While the box shared the message's lists, every repetition of the field would copy them.
        var merged = exchange(&value, with: .absent).wrappedValue
        try message(number, name, &merged)
        value.wrappedValue = merged
    }
}

extension Coder {
    @inlinable
    @inline(never)
    @discardableResult
    mutating func walkCopy<M: Message>(_ number: UInt32, _ name: StaticString, _ value: Boxed<M>) throws(WireError)
        -> M?
    {
        var copy = value.wrappedValue
        try message(number, name, &copy)
        return copy
    }
}
