import Wire

/// The image that ran before a task whose service has no digest. Level 12. `EarlierImage` in `proto/model.proto`.
@frozen
public struct EarlierImage: Message {
    /// As `TaskStatus.imageDigest`.
    public var image = ""
    /// The task runs it only if its tag can't be resolved. Otherwise it does whenever its node has it.
    public var isFallback = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "image", &image)
        try coder.bool(2, "is_fallback", &isFallback)
        try coder.unknown(&unknown)
    }
}
