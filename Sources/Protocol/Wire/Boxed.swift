/// An optional submessage behind a pointer, which copies share until one of them is changed.
///
/// Box a submessage that is large, such as a spec, or usually absent. An inline one takes its whole room in every
/// message around it, and the compiler writes code to copy each of its fields wherever one of those is copied.
///
/// Show the field to a coder by its wrapper, as in `coder.message(6, "rotation", &_rotation)`: the property itself is
/// computed, so a walk that only reads would write it back.
///
/// Swift 6.3 can crash on a `consuming` method of a struct that holds a box. Make such a method `mutating`.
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
        _modify {
            var message = take()
            defer { put(message) }
            yield &message
        }
    }

    /// Empties the box. While it shared the message's lists, every change of one would copy it.
    @inlinable
    @inline(never)
    mutating func take() -> M? { exchange(&self, with: .absent).wrappedValue }

    @inlinable
    @inline(never)
    mutating func put(_ message: consuming M?) { self = Boxed(wrappedValue: message) }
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
        var copy = value.wrappedValue
        try message(number, name, &copy)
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
        if case .present = value { addSize(of: value, number) }
    }

    @inlinable
    @inline(never)
    mutating func addSize<M: Message>(of value: Boxed<M>, _ number: UInt32) {
        guard case .present(let message) = value else { return }
        size &+=
            unsafe Self.tagSize(number) &+ withUnsafePointer(to: message) { unsafe MessageKind.size($0, in: &self) }
    }
}

extension Encoder {
    @inlinable
    @inline(__always)
    public mutating func boxed<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>)
        throws(WireError)
    {
        if case .present = value { write(value, number) }
    }

    @inlinable
    @inline(never)
    mutating func write<M: Message>(_ value: Boxed<M>, _ number: UInt32) {
        guard case .present(let message) = value else { return }
        unsafe withUnsafePointer(to: message) { unsafe writeField(MessageKind<M>.self, number, $0) }
    }
}

extension Decoder {
    @inlinable
    @inline(__always)
    public mutating func boxed<M: Message>(_ number: UInt32, _ name: StaticString, _ value: inout Boxed<M>)
        throws(WireError)
    {
        if tag == number << 3 | WireType.length { try merge(into: &value) }
    }

    @inlinable
    @inline(never)
    mutating func merge<M: Message>(into value: inout Boxed<M>) throws(WireError) {
        var message = if case .absent = value { M() } else { value.take() ?? M() }
        try readNestedMessage(&message)
        value = .present(message)
        try readNextTag()
    }
}
