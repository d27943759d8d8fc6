import Bytes

// A random message is refused at its first name field. A valid message that is then stretched gets past the checks.
extension Generator {
    /// The message with each number replaced, with a chance of one in `odds`, by an extreme of an integer type.
    package mutating func withExtremeNumbers<M: Message>(_ message: M, odds: Int) -> M {
        drawsEnds = true
        defer { drawsEnds = false }
        var stretcher = Stretcher(generator: self, odds: odds)
        let changed = stretcher.walked(message)
        self = stretcher.generator
        return changed
    }

    /// The message with one text, list or map, at any depth, grown until the encoded size is `bytes`, or a little less.
    ///
    /// A list stops growing earlier, at about the number of elements that a decoder accepts.
    package mutating func stretched<M: Message>(_ message: M, to bytes: Int) -> M {
        var counter = Stretcher(generator: self)
        _ = counter.walked(message)
        guard counter.candidates > 0 else { return message }
        let stretcher = Stretcher(
            generator: self, chosen: below(counter.candidates), maxElements: Limits.elements >> below(3) - 128)
        func grown(by units: Int) -> M {
            var copy = stretcher
            copy.units = max(0, units)
            return copy.walked(message)
        }
        let size = message.encodedSize
        let unitBytes = max(1, (grown(by: 64).encodedSize - size) / 64)
        let units = (bytes - size) / unitBytes
        let first = grown(by: units)
        // The length prefixes of the enclosing messages have grown too.
        let excess = first.encodedSize - bytes
        return excess <= 0 ? first : grown(by: units - (excess + unitBytes - 1) / unitBytes)
    }
}

/// One walk over a message: counts the fields that can grow, grows the chosen one, and sets numbers to extremes.
private struct Stretcher: Coder, OneOfCoder {
    var generator: Generator
    /// One number in `odds` is changed; 0: none is.
    var odds = 0
    var chosen: Int?
    /// Bytes or elements to add.
    var units = 0
    var maxElements = 0
    var candidates = 0

    mutating func walked<M: Message>(_ message: M) -> M {
        var copy = message
        try? copy.fields(&self)
        return copy
    }

    private mutating func isChosen() -> Bool {
        candidates += 1
        return candidates - 1 == chosen && units > 0
    }

    private func zeros(_ count: Int) -> Bytes {
        var array: [UInt8] = []
        array.appendZeros(count)
        return Bytes(array)
    }

    mutating func singular<K: Kind>(_ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value) {
        var changed: Any?
        switch value {
        case _ where K.isNumber: if odds > 0, generator.below(odds) == odds - 1 { value = K.random(&generator) }
        case let text as String: if isChosen() { changed = text + String(repeating: "a", count: units) }
        case let bytes as Bytes: if isChosen() { changed = zeros(bytes.count + units) }
        case let message as any Message: changed = walked(message)
        default: break
        }
        if let changed = changed as? K.Value { value = changed }
    }

    mutating func optional<K: Kind>(_ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value?) {
        guard var present = value else { return }
        singular(kind, number, name, &present)
        value = present
    }

    mutating func repeated<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout [K.Value], packed: Bool
    ) {
        if !value.isEmpty { singular(kind, number, name, &value[value.count - 1]) }
        if isChosen() { value += repeatElement(value.last ?? K.zero, count: min(units, maxElements)) }
    }

    mutating func map<K: Kind, V: Kind>(
        _ key: K.Type, _ element: V.Type, _ number: UInt32, _ name: StaticString,
        _ value: inout SortedMap<K.Value, V.Value>
    ) where K.Value: MapKey {
        if var last = value.pairs.last {
            singular(element, number, name, &last.value)
            value[last.key] = last.value
        }
        guard isChosen() else { return }
        for index in 0..<min(units, maxElements) {
            if let key = "z\(100_000 + index)" as? K.Value { value[key] = V.zero }
        }
    }

    mutating func secret(_ number: UInt32, _ name: StaticString, _ value: inout SecretBox?) {
        if isChosen() {
            value = SecretBox(SecretBytes(copying: zeros(min((value?.count ?? 0) + units, Limits.secretBytes))))
        }
    }

    mutating func oneof<T: OneOf>(_ name: StaticString, _ value: inout T?) throws(WireError) {
        try T.members(&self, &value)
    }

    mutating func member<K: Kind, T: OneOf>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout T?,
        _ make: (consuming K.Value) -> T, _ get: (T) -> K.Value?
    ) {
        guard var present = value.flatMap(get) else { return }
        singular(kind, number, name, &present)
        value = make(present)
    }

    mutating func unknown(_ value: inout UnknownFields) {
        guard isChosen() else { return }
        value = UnknownFields(raw: Generator.Unknown(bytes: zeros(min(units, Limits.unknownBytes - 8))).encoded().array)
    }
}
