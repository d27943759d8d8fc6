import Bytes
import Conformance
import Wire

/// The type-erased properties of one message of `proto/`.
@safe
struct MessageKind: Sendable {
    /// The message's name in `proto/`.
    let name: String
    let traits: MessageTraits
    /// Decodes the input; an accepted message must survive a round trip through its canonical encoding.
    let settle: @Sendable (UnsafeRawBufferPointer) throws(Broken) -> Void
    /// Generates a message, checks that it survives a round trip, and returns its encoding.
    let draw: @Sendable (inout Generator) throws(Broken) -> Bytes
    /// The canonical encoding of the input.
    let canonical: @Sendable (UnsafeRawBufferPointer) throws(WireError) -> Bytes

    /// The two bytes with which an input selects the kind at `place` of `all`.
    static func selector(of place: Int) -> [UInt8] { [UInt8(place & 255), UInt8(place >> 8)] }

    static func selected(by input: UnsafeRawBufferPointer) -> MessageKind? {
        unsafe input.count < 2 ? nil : all[(Int(input[0]) | Int(input[1]) << 8) % all.count]
    }

    static func of<M: Message>(_ type: M.Type) -> MessageKind {
        unsafe MessageKind(
            name: M.messageName,
            traits: MessageTraits(M.self),
            settle: { (input) throws(Broken) in
                guard let message = try? unsafe M.decode(input) else { return }
                _ = try Self.encode(message)
            },
            draw: { (generator) throws(Broken) in
                let message = generator.message(M.self)
                // A message that fails its own check can't be decoded, so it has no round trip.
                let isRefused = generator.hasRefusedPart || (try? message.check()) == nil
                return isRefused ? message.encoded() : try Self.encode(message)
            },
            canonical: { (input) throws(WireError) in try unsafe M.decode(input).encoded() })
    }

    /// Encodes a valid `message`, checking that it has the predicted size, decodes equal, and re-encodes identically.
    private static func encode<M: Message>(_ message: M) throws(Broken) -> Bytes {
        let encoded = message.encoded()
        try Broken.unless(encoded.count == message.encodedSize, "\(encoded.count) bytes, not \(message.encodedSize)")
        let again: M
        do throws(WireError) {
            again = try M.decode(encoded)
        } catch {
            throw Broken("\(Hex.text(encoded)) was written and is refused: \(error)")
        }
        // NaN is not equal to itself, but an array that holds NaN is, since arrays compare their storage first.
        // Comparing two separate decodings of the same bytes detects NaN.
        let isNumeric = try? M.decode(encoded) == again
        try Broken.unless(
            again == message || isNumeric == false, "another message came back from \(Hex.text(encoded))")
        let twice = again.encoded()
        try Broken.unless(twice == encoded, "\(Hex.text(encoded)) is encoded again as \(Hex.text(twice))")
        return encoded
    }

    /// A target for this message alone.
    func target(_ name: String) -> FuzzTarget {
        FuzzTarget(
            name: name,
            variants: 31,
            seeds: {
                (UInt64(0)..<16).compactMap { seed in
                    var generator = Generator(seed: seed)
                    return try? draw(&generator)
                }
            },
            run: { (input) throws(Broken) in try unsafe settle(input) })
    }
}

extension FuzzTarget {
    /// The message of protobuf's public conformance suite, which has fields of every kind.
    static let conformance = MessageKind.of(TestAllTypesProto3.self).target("TestAllTypesProto3")

    /// Messages of all kinds, generated from the input: the first two bytes select the kind, and the rest the content.
    static let generator = FuzzTarget(
        name: "generator",
        variants: 7,
        seeds: {
            MessageKind.all.indices.map { kind in
                Bytes(MessageKind.selector(of: kind) + (1..<96).map { UInt8(truncatingIfNeeded: kind + $0 * 37) })
            }
        },
        run: { (input) throws(Broken) in
            guard let kind = unsafe MessageKind.selected(by: input) else { return }
            var generator = unsafe Generator(bytes: [UInt8](input.dropFirst(2)))
            _ = try kind.draw(&generator)
        })
}
