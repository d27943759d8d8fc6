import Wire

extension Coder {
    /// A recursive message field, which a struct can't hold inline: an array of zero or one element.
    ///
    /// Only a coder that fills messages may store: the others walk over read-only, borrowed memory.
    package mutating func boxed<M: Message>(
        _ number: UInt32, _ name: StaticString, _ value: inout [M]
    ) throws(WireError) {
        var one = value.first
        try message(number, name, &one)
        if self is Decoder || self is Generator { value = one.map { [$0] } ?? [] }
    }
}
