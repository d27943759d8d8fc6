import Wire

/// Some fields of a message that are stored together, but are not a message of their own on the wire.
@usableFromInline
protocol FieldGroup: Equatable, Sendable {
    init()
    mutating func fields<C: Coder>(_ coder: inout C) throws(WireError)
}

/// Fields that most objects leave at their defaults. They then take the room of one pointer, and cost nothing to copy.
@frozen @usableFromInline
enum RareFields<Details: FieldGroup>: Equatable, Sendable {
    case usual
    /// Never with the defaults alone, so that equal objects compare as equal.
    indirect case detailed(Details)

    /// Makes all the fields, so the getter of a single one matches the case instead.
    @usableFromInline var details: Details {
        get { if case .detailed(let details) = self { details } else { Details() } }
        set { self = newValue == Details() ? .usual : .detailed(newValue) }
    }

    @inline(__always)
    mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        // A walk that only reads must store nothing.
        var walked = details
        try walked.fields(&coder)
        if walked != details { details = walked }
    }
}
