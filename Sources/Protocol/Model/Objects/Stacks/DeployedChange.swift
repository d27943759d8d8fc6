import Wire

/// One object that the last deploy of a stack has changed, and what it was before. Level 11. `DeployedChange` in
/// `proto/model.proto`.
@frozen
public struct DeployedChange: Message {
    public var stack = ""
    /// None: the object is a secret or a config.
    public var serviceID = ServiceID.none
    /// The service's spec before; absent: the deploy has created the service.
    @Boxed public var spec: ServiceSpec?
    /// The digest of that spec.
    public var imageDigest = ""
    /// The versions before and after, of a secret or config.
    public var step: RolloutStep?
    /// The settings of a secret's driver. Level 13.
    @Boxed public var settings: DeployedSettings?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "stack", &stack)
        try coder.bytes(2, "service_id", &serviceID)
        try coder.message(3, "spec", &_spec)
        try coder.string(4, "image_digest", &imageDigest)
        try coder.message(5, "step", &step)
        try coder.message(6, "settings", &_settings)
        try coder.unknown(&unknown)
    }
}

/// The settings of a secret's driver before and after a deploy. Level 13. `DeployedSettings` in `proto/model.proto`.
@frozen
public struct DeployedSettings: Message {
    public var secretID = SecretID.none
    /// Has only the driver and the rotation.
    @Boxed public var before: SecretSpec?
    /// Likewise.
    @Boxed public var after: SecretSpec?
    /// The deploy's services have not followed yet, so a rollback leaves the settings alone.
    public var isPending = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.message(2, "before", &_before)
        try coder.message(3, "after", &_after)
        try coder.bool(4, "is_pending", &isPending)
        try coder.unknown(&unknown)
    }
}
