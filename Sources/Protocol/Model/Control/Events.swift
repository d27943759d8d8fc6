import Bytes
import Wire

/// Streams the cluster's events in several replies, up to `until` or as long as the stream is open. `WatchEvents` in
/// `proto/control.proto`.
@frozen
public struct WatchEvents: Message {
    /// Remembered events from this time on are sent first; zero: only new events.
    public var since = Timestamp.zero
    /// Zero: no end time.
    public var until = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "since", &since)
        try coder.uint64(2, "until", &until)
        try coder.unknown(&unknown)
    }
}

/// One change of one object, as one entry of the log made it. `ClusterEvent` in `proto/control.proto`.
@frozen
public struct ClusterEvent: Message {
    public var index = Index.zero
    /// When the leader proposed the entry.
    public var time = Timestamp.zero
    /// `cluster`, `config`, `folder`, `grant`, `network`, `node`, `rollout`, `secret`, `service` or `task`.
    public var type = ""
    /// `create`, `update` or `remove`.
    public var event = ""
    /// 16 bytes.
    public var id = Bytes()
    /// The object's name at the time of the event, even if the object is gone now.
    public var name = ""
    public var actor: Actor?
    /// The new state of a node or task, in words.
    public var state = ""
    /// A node's new claims about itself, in words; at most 512 bytes.
    public var claims = ""
    /// The object's stack; empty: none, or it is no longer known. Level 11.
    public var stack = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "index", &index)
        try coder.uint64(2, "time", &time)
        try coder.string(3, "type", &type)
        try coder.string(4, "event", &event)
        try coder.bytes(5, "id", &id)
        try coder.string(6, "name", &name)
        try coder.message(7, "actor", &actor)
        try coder.string(8, "state", &state)
        try coder.string(9, "claims", &claims)
        try coder.string(10, "stack", &stack)
        try coder.unknown(&unknown)
    }
}

/// Events in the order of the log. `EventList` in `proto/control.proto`.
@frozen
public struct EventList: Message {
    public var events: [ClusterEvent] = []
    /// Whether earlier events were missed: they are no longer remembered, or the reader was too slow.
    public var missed = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "events", &events)
        try coder.bool(2, "missed", &missed)
        try coder.unknown(&unknown)
    }
}
