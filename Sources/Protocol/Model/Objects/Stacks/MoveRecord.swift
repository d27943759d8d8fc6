import Wire

/// Stacks that `conclave import swarm` is moving from Docker Swarm, or back. Level 13. `MoveRecord` in
/// `proto/model.proto`.
///
/// The command does the whole move itself, so the cluster could not tell a stack that runs nowhere from one that was
/// never meant to run. The command therefore stores this record before it stops anything, and repeats it until it is done.
@frozen
public struct MoveRecord: Message {
    public var stacks: [String] = []
    /// Whether the stacks are on their way back to Swarm.
    public var goesBack = false
    /// The host on which the command runs, and keeps its journal.
    public var host = ""
    /// The options with which the command finds its Swarm and its journal, quoted for a shell.
    public var options = ""
    /// The command has failed, and will not repeat the record.
    public var hasStopped = false
    /// When the record was last repeated; set by apply.
    public var heard = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "stacks", &stacks)
        try coder.bool(2, "goes_back", &goesBack)
        try coder.string(3, "host", &host)
        try coder.string(4, "options", &options)
        try coder.bool(5, "has_stopped", &hasStopped)
        try coder.uint64(6, "heard", &heard)
        try coder.unknown(&unknown)
    }
}

extension ChangeCluster {
    package var concernsMove: Bool { move != nil || !endedMoves.isEmpty }
}
