import Wire

/// A service that must be healthy, or must have completed, before a deploy reaches another. Level 11. `Dependency`
/// in `proto/model.proto`.
@frozen
public struct Dependency: Message {
    /// Its name in the cluster.
    public var service = ""
    /// Its tasks must have ended well. Otherwise they must run, and have passed their health checks.
    public var awaitsCompletion = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "service", &service)
        try coder.bool(2, "awaits_completion", &awaitsCompletion)
        try coder.unknown(&unknown)
    }
}

/// What a service keeps while a deploy waits for its dependencies and values. Level 11. `Hold` in
/// `proto/model.proto`.
@frozen
public struct Hold: Message {
    /// The spec that tasks are made from meanwhile; absent: the service is new or was stopped, and gets none.
    @Boxed public var spec: ServiceSpec?
    /// The revision of the spec before the deploy; 0: the service is new.
    public var revision = Index.zero
    /// As in the service, for `spec`.
    public var imageDigest = ""
    /// The secrets and configs that the deploy changes, and whose rollouts wait; without versions.
    public var sources: [SourceVersion] = []
    /// When the first deploy that is still held back was made.
    public var since = Timestamp.zero
    /// The service is only started or restarted, and so waits for nothing that has failed. Level 13.
    public var isOfStart = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "spec", &_spec)
        try coder.uint64(2, "revision", &revision)
        try coder.string(3, "image_digest", &imageDigest)
        try coder.messages(4, "sources", &sources)
        try coder.uint64(5, "since", &since)
        try coder.bool(6, "is_of_start", &isOfStart)
        try coder.unknown(&unknown)
    }
}

/// What a deploy that is held back waits for. `HoldReason` in `proto/model.proto`.
@frozen
public struct HoldReason: Message {
    /// In words.
    @Boxed public var fault: Fault?
    /// The service at the end of the chain; empty: it is a secret.
    public var service = ""
    /// That service or secret has failed, so waiting is unlikely to help.
    public var hasFailed = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "fault", &_fault)
        try coder.string(2, "service", &service)
        try coder.bool(3, "has_failed", &hasFailed)
        try coder.unknown(&unknown)
    }
}
