import Wire

/// The replacement of a task on purpose, during which new connections wait instead of being refused. `Handover` in
/// `proto/model.proto`. Level 13.
///
/// It lies with the task that leaves, and moves to the successor in the entry that creates that.
///
///     none ──start-first──▶ asked
///       └──asked to stop──▶ leaving ──moves to the successor──▶ arriving
@frozen
public struct Handover: Message {
    public var stage = HandoverStage.unspecified
    /// By the leader's clock: the end of the hold, or of the wait for the answer if `asked`. 0: nothing is held.
    public var until = Timestamp.zero
    /// The TCP ports on which the successor is expected to listen.
    public var ports: [UInt32] = []
    /// How long after its start the successor may take to listen on `ports`.
    public var listenMilliseconds: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "stage", &stage)
        try coder.uint64(2, "until", &until)
        try coder.uint32s(3, "ports", &ports)
        try coder.uint64(4, "listen_ms", &listenMilliseconds)
        try coder.unknown(&unknown)
    }
}

/// A task's part in a `Handover`.
@frozen
public struct HandoverStage: WireEnum {
    public var rawValue: Int32

    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }

    @inlinable public static var unspecified: HandoverStage { HandoverStage(rawValue: 0) }
    /// The task serves on, and its node is to report its `Listeners` before a successor starts beside it.
    public static let asked = HandoverStage(rawValue: 1)
    /// The task was asked to stop, and has no successor yet. Its node is to report its `Listeners`.
    public static let leaving = HandoverStage(rawValue: 2)
    /// The task is the successor.
    public static let arriving = HandoverStage(rawValue: 3)

    public static let names: [(Int32, String)] = [
        (0, "HANDOVER_STAGE_UNSPECIFIED"),
        (1, "HANDOVER_STAGE_ASKED"),
        (2, "HANDOVER_STAGE_LEAVING"),
        (3, "HANDOVER_STAGE_ARRIVING"),
    ]
}

/// The TCP ports on which a task listened when its replacement began. `Listeners` in `proto/model.proto`. Level 13.
@frozen
public struct Listeners: Message {
    /// In ascending order, without those on loopback.
    public var ports: [UInt32] = []

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32s(1, "ports", &ports)
        coder.dropUnknown()
    }
}
