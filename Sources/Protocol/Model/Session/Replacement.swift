import Wire

/// How far the nodes have come with taking a task out of names and ports.
@frozen
public struct WithdrawalStage: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }

    @inlinable public static var unspecified: WithdrawalStage { WithdrawalStage(rawValue: 0) }
    /// The node is to report when it sends no more clients to the task.
    public static let asked = WithdrawalStage(rawValue: 1)
    /// In a report: this node sends none. In an assignment: no node does.
    public static let done = WithdrawalStage(rawValue: 2)
    /// No other task of the service could take its clients, so there are no nodes to wait for.
    public static let last = WithdrawalStage(rawValue: 3)

    public static let names: [(Int32, String)] = [
        (0, "WITHDRAWAL_STAGE_UNSPECIFIED"),
        (1, "WITHDRAWAL_STAGE_ASKED"),
        (2, "WITHDRAWAL_STAGE_DONE"),
        (3, "WITHDRAWAL_STAGE_LAST"),
    ]
}

/// The progress of a task that is leaving names and ports. `Withdrawal` in `proto/session.proto`.
@frozen
public struct Withdrawal: Message {
    public var taskID = TaskID.none
    public var stage = WithdrawalStage.unspecified

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.enumeration(2, "stage", &stage)
        coder.dropUnknown()
    }
}

/// The image of a task's successor, which the node fetches while the task runs. `NextImage` in `proto/session.proto`.
@frozen
public struct NextImage: Message {
    public var taskID = TaskID.none
    /// The entry that last changed the successor: its spec, its versions or its login.
    public var revision = Index.zero
    public var image = ""
    /// As in `ContainerSpec`.
    public var lookup: UInt64 = 0
    /// As much of the successor as the node must prove: its image, bind mounts, volumes in host paths, devices, new networks
    /// and new host ports. The node need not hold `taskID`.
    @Boxed public var successor: StoredTask?
    /// The successor's login to its registry, whose value comes in the same assignment.
    @Boxed public var login: SourceVersion?

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "task_id", &taskID)
        try coder.uint64(2, "revision", &revision)
        try coder.string(3, "image", &image)
        try coder.uint64(4, "lookup", &lookup)
        try coder.message(6, "successor", &_successor)
        try coder.message(7, "login", &_login)
        coder.dropUnknown()
    }
}

/// The places that a node is to report on; replaces its earlier list. Level 12. `WatchedPlaces` in
/// `proto/session.proto`.
@frozen
public struct WatchedPlaces: Message {
    public var names: [String] = []
    /// The services have more than fit into the list.
    public var isCut = false
    /// The node's `Node.asked_at`, which it repeats in `NodePlaces.answered`. Level 13.
    public var asked = Index.zero
    /// The unnamed volumes that a spec mounts by their names, and that no node may delete.
    public var namedVolumes: [String] = []
    /// `named_volumes` is complete. Otherwise the node deletes no volume that has outlived its container.
    public var listsNamedVolumes = false

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "names", &names)
        try coder.bool(2, "is_cut", &isCut)
        try coder.uint64(3, "asked", &asked)
        try coder.strings(4, "named_volumes", &namedVolumes)
        try coder.bool(5, "lists_named_volumes", &listsNamedVolumes)
        coder.dropUnknown()
    }
}
