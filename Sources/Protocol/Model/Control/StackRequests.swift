import Bytes
import Wire

/// The content of a piece: a secret, config, network or service.
public indirect enum PieceContent: OneOf {
    case secret(PutSecret)
    case config(PutConfig)
    case service(PutService)

    @inlinable
    public static func members<C: OneOfCoder>(_ coder: inout C, _ value: inout Self?) throws(WireError) {
        try coder.message(2, "secret", &value, Self.secret) {
            if case .secret(let message) = $0 { message } else { nil }
        }
        try coder.message(3, "config", &value, Self.config) {
            if case .config(let message) = $0 { message } else { nil }
        }
        try coder.message(4, "service", &value, Self.service) {
            if case .service(let message) = $0 { message } else { nil }
        }
    }
}

/// One piece of a stack's deployment, invisible until `DeployStack`. `PutPiece` in `proto/control.proto`.
///
/// An existing secret, config or service of the same name is then updated; a value equal to the current one creates no
/// new version.
@frozen
public struct PutPiece: Message {
    /// The same for all pieces.
    public var deployment = DeploymentID.none
    /// The object to deploy.
    public var piece: PieceContent?
    /// As in `DeployStack`.
    public var set = false
    /// Taken where `piece` is absent. As a member of that oneof, it would be written before `set`.
    public var network: PutNetwork?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "deployment", &deployment)
        try coder.oneof("piece", &piece)
        try coder.bool(5, "set", &set)
        try coder.message(6, "network", &network)
        try coder.unknown(&unknown)
    }
}

/// Carries out all pieces of a deployment, or none of them. `DeployStack` in `proto/control.proto`.
@frozen
public struct DeployStack: Message {
    public var deployment = DeploymentID.none
    public var stack = ""
    /// The expected number of pieces.
    public var pieces: UInt64 = 0
    /// Removes the stack's services that the deployment does not have.
    public var prune = false
    /// For the secrets and configs that change.
    @Boxed public var rollout: RolloutSpec?
    /// The pieces are new versions of existing secrets and configs; `stack` is empty.
    public var set = false
    /// Stored with each of the services. Level 12.
    @Boxed public var origin: StackOrigin?
    /// The names of the services that `prune` leaves alone. Level 12.
    public var spared: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "deployment", &deployment)
        try coder.string(2, "stack", &stack)
        try coder.uint64(3, "pieces", &pieces)
        try coder.bool(4, "prune", &prune)
        try coder.message(5, "rollout", &_rollout)
        try coder.bool(6, "set", &set)
        try coder.message(7, "origin", &_origin)
        try coder.strings(8, "spared", &spared)
        try coder.unknown(&unknown)
    }
}

/// Runs `body` for one piece of a stack, such as `service shop_web`.
///
/// - Throws: the failure of `body`, with a message that begins with the piece.
package func naming<Value>(piece: String, _ body: () throws(Failure) -> Value) throws(Failure) -> Value {
    do throws(Failure) { return try body() } catch {
        var failure = error
        // A message that begins with the piece's name need not repeat it.
        if !failure.message.hasPrefix("\(piece) ") { failure.message = "\(piece): \(failure.message)" }
        throw failure
    }
}

// MARK: - The commands that these requests become

/// A secret of a deployment; its value's envelope, if it has a new value, is the entry's `sealed`. `StagedSecret` in
/// `proto/command.proto`.
@frozen
public struct StagedSecret: Message {
    /// The ID of the secret with this name, or a new ID.
    public var id = SecretID.none
    @Boxed public var spec: SecretSpec?
    /// The newest version when it was staged; 0: there was no such secret.
    public var current: UInt64 = 0
    /// Its `rollout` is unused.
    public var change: VersionChange?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "spec", &_spec)
        try coder.uint64(3, "current", &current)
        try coder.message(4, "change", &change)
        try coder.unknown(&unknown)
    }
}

/// A config of a deployment. `StagedConfig` in `proto/command.proto`.
@frozen
public struct StagedConfig: Message {
    public var id = ConfigID.none
    public var spec: ConfigSpec?
    public var data = Bytes()
    /// Its `rollout` is unused.
    public var change: VersionChange?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "spec", &spec)
        try coder.bytes(3, "data", &data)
        try coder.message(4, "change", &change)
        try coder.unknown(&unknown)
    }
}

/// A service of a deployment; its references may give only names. `StagedService` in `proto/command.proto`.
@frozen
public struct StagedService: Message {
    public var id = ServiceID.none
    @Boxed public var spec: ServiceSpec?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "spec", &_spec)
        try coder.unknown(&unknown)
    }
}

/// A staged secret, config, network or service.
public indirect enum StagedPiece: OneOf {
    case secret(StagedSecret)
    case config(StagedConfig)
    case service(StagedService)
    case network(CreateNetwork)

    @inlinable
    public static func members<C: OneOfCoder>(_ coder: inout C, _ value: inout Self?) throws(WireError) {
        try coder.message(2, "secret", &value, Self.secret) {
            if case .secret(let message) = $0 { message } else { nil }
        }
        try coder.message(3, "config", &value, Self.config) {
            if case .config(let message) = $0 { message } else { nil }
        }
        try coder.message(4, "service", &value, Self.service) {
            if case .service(let message) = $0 { message } else { nil }
        }
        try coder.message(5, "network", &value, Self.network) {
            if case .network(let message) = $0 { message } else { nil }
        }
    }
}

/// One piece of a deployment, held back until all pieces are published together. A piece that is not published within
/// ten minutes is dropped. `StagePiece` in `proto/command.proto`.
@frozen
public struct StagePiece: Message {
    /// Drawn by the client; 16 bytes.
    public var deployment = DeploymentID.none
    /// The staged object.
    public var piece: StagedPiece?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "deployment", &deployment)
        try coder.oneof("piece", &piece)
        try coder.unknown(&unknown)
    }
}

/// Carries out all pieces of a deployment, or none of them. `PublishStack` in `proto/command.proto`.
@frozen
public struct PublishStack: Message {
    public var deployment = DeploymentID.none
    public var stack = ""
    /// The expected number of pieces.
    public var pieces: UInt64 = 0
    /// Services of the stack that the deployment does not have are removed.
    public var prune = false
    /// Absent: every task gets the new versions at once, without a rollout.
    @Boxed public var rollout: RolloutSpec?
    /// The pieces are new versions of existing secrets and configs, of any stack or none.
    public var set = false
    /// Stored with each of the services. Level 12.
    @Boxed public var origin: StackOrigin?
    /// The names of the services that `prune` leaves alone. Level 12.
    public var spared: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "deployment", &deployment)
        try coder.string(2, "stack", &stack)
        try coder.uint64(3, "pieces", &pieces)
        try coder.bool(4, "prune", &prune)
        try coder.message(5, "rollout", &_rollout)
        try coder.bool(6, "set", &set)
        try coder.message(7, "origin", &_origin)
        try coder.strings(8, "spared", &spared)
        try coder.unknown(&unknown)
    }
}

/// Rolls back the last deploy of a stack. Level 11. `RollBackStack` in `proto/control.proto`.
@frozen
public struct RollBackStack: Message {
    public var stack = ""
    /// The pace at which secrets and configs are rolled back.
    @Boxed public var rollout: RolloutSpec?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "stack", &stack)
        try coder.message(2, "rollout", &_rollout)
        try coder.unknown(&unknown)
    }
}

/// Gives the objects that a stack's last deploy has changed their earlier specs and versions. Level 11.
/// `UndoDeploy` in `proto/command.proto`.
@frozen
public struct UndoDeploy: Message {
    public var stack = ""
    @Boxed public var rollout: RolloutSpec?
    /// The next time of each earlier schedule that comes back, as the leader has computed it. Level 13.
    public var times: [ResetTimes] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "stack", &stack)
        try coder.message(2, "rollout", &_rollout)
        try coder.messages(3, "times", &times)
        try coder.unknown(&unknown)
    }
}
