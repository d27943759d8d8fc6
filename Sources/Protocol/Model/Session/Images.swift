import Wire

/// An image that a node has pulled for a task. `PulledImage` in `proto/session.proto`.
@frozen
public struct PulledImage: Message {
    /// The engine's ID.
    public var id = ""
    /// Its tags and digests.
    public var names: [String] = []
    /// When it was pulled, or last had a container, by the node's clock.
    public var used = Timestamp.zero

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "id", &id)
        try coder.strings(2, "names", &names)
        try coder.uint64(3, "used", &used)
        coder.dropUnknown()
    }
}

/// Asks the leader which images the node may remove. Type 45, from level 12 on. `ImageQuestion` in
/// `proto/session.proto`.
@frozen
public struct ImageQuestion: Message {
    /// Images without a container; at most 256.
    public var candidates: [PulledImage] = []
    /// Those of the last `ImageAnswer.doubted` that the node does not have.
    public var lacking: [String] = []
    /// The untried registry logins that have pulled an image since the last question. Level 13, like the next field.
    public var acceptedLogins: [SourceVersion] = []
    /// Those that a registry has refused for an image which the stored login has pulled.
    public var refusedLogins: [SourceVersion] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "candidates", &candidates)
        try coder.strings(2, "lacking", &lacking)
        try coder.messages(3, "accepted_logins", &acceptedLogins)
        try coder.messages(4, "refused_logins", &refusedLogins)
        coder.dropUnknown()
    }
}

/// The answer to `ImageQuestion`. Type 46. `ImageAnswer` in `proto/session.proto`.
@frozen
public struct ImageAnswer: Message {
    /// The IDs of the candidates that no spec could still run.
    public var unneeded: [String] = []
    /// Images that the node could be asked to run, and that their registry no longer gives out; at most 64.
    public var doubted: [String] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "unneeded", &unneeded)
        try coder.strings(2, "doubted", &doubted)
        coder.dropUnknown()
    }
}

/// An image about which the leader's check has no answer. `UnreachedImage` in `proto/control.proto`.
@frozen
public struct UnreachedImage: Message {
    public var image = ""
    /// Why the last check failed; absent: none has ended yet.
    @Boxed public var fault: Fault?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "image", &image)
        try coder.message(2, "fault", &_fault)
        try coder.unknown(&unknown)
    }
}
