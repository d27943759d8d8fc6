import Wire

/// The content of a piece: a secret, config or service.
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
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "deployment", &deployment)
        try coder.oneof("piece", &piece)
        try coder.bool(5, "set", &set)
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
    public var rollout: RolloutSpec?
    /// The pieces are new versions of existing secrets and configs; `stack` is empty.
    public var set = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "deployment", &deployment)
        try coder.string(2, "stack", &stack)
        try coder.uint64(3, "pieces", &pieces)
        try coder.bool(4, "prune", &prune)
        try coder.message(5, "rollout", &rollout)
        try coder.bool(6, "set", &set)
        try coder.unknown(&unknown)
    }
}

/// Runs `body` for one piece of a stack, such as `service shop_web`.
///
/// - Throws: the failure of `body`, with a message that begins with the piece.
package func naming<Value>(piece: String, _ body: () throws(Failure) -> Value) throws(Failure) -> Value {
    do throws(Failure) { return try body() } catch {
        var failure = error
        if !failure.message.hasPrefix("\(piece) ") { failure.message = "\(piece): \(failure.message)" }
        throw failure
    }
}
