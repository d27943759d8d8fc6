import Wire

/// An operator's order to a stack.
@frozen
public struct StackAction: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: StackAction { StackAction(rawValue: 0) }
    /// End its tasks and schedules, and keep everything else.
    public static let stop = StackAction(rawValue: 1)
    /// Run its stopped services again.
    public static let start = StackAction(rawValue: 2)
    /// Replace its running tasks, and start its stopped services.
    public static let restart = StackAction(rawValue: 3)
    public static let names: [(Int32, String)] = [
        (0, "STACK_ACTION_UNSPECIFIED"),
        (1, "STACK_ACTION_STOP"),
        (2, "STACK_ACTION_START"),
        (3, "STACK_ACTION_RESTART"),
    ]
}

extension StackAction {
    /// The command's name.
    package var word: String { self == .stop ? "stop" : self == .start ? "start" : "restart" }
}

/// Stops, starts or restarts all services of a stack; a request and a command. Level 13. `SteerStack` in
/// `proto/model.proto`.
@frozen
public struct SteerStack: Message {
    public var stack = ""
    public var action = StackAction.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "stack", &stack)
        try coder.enumeration(2, "action", &action)
        try coder.unknown(&unknown)
    }
}
