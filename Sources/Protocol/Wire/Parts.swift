extension Message {
    /// The maximum number of bytes that the message adds to another as a field: its encoding, a tag and a length.
    package var fieldBytes: Int { encodedSize + 8 }
}

extension Sequence where Element: Message {
    /// The first messages that fit into `bytes` as a repeated field; at least one, so that a sender makes progress.
    package func prefix(fitting bytes: Int) -> [Element] {
        var part: [Element] = []
        var left = bytes
        for message in self {
            left -= message.fieldBytes
            guard left >= 0 || part.isEmpty else { break }
            part.append(message)
        }
        return part
    }
}

extension Array where Element: Message {
    /// Removes and returns `prefix(fitting:)`.
    package mutating func takeFirst(fitting bytes: Int) -> [Element] {
        let part = prefix(fitting: bytes)
        removeFirst(part.count)
        return part
    }
}
