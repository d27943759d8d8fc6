/// The reason why bytes do not decode as the expected message. Names locations, never content.
///
/// A class, so that a throwing function returns a single word for it, and a location costs nothing until an error
/// occurs.
public final class WireError: Error, Sendable {
    public enum Reason: Equatable, Sendable {
        /// The input ends inside a field.
        case truncated
        /// A varint, tag, length, group or nesting that no encoder writes.
        case malformed
        /// A string is not UTF-8.
        case text
        /// A bound of `Limits` is exceeded.
        case tooLarge
        /// `Message.check` refused a field, and why.
        case invalid(String)
    }

    public let reason: Reason
    /// The innermost message, as `proto/` calls it; empty: `check` was not called by a decoder.
    public let message: String
    /// The field's number; 0: the error is in a tag, before any field is known.
    public let field: UInt32
    /// The field's name in `proto/`; empty: the message has no such field.
    public let name: String
    /// The offset from the start of the outermost message; for a refused field, the end of its message.
    public let offset: Int

    @usableFromInline
    init(_ reason: Reason, message: String = "", field: UInt32 = 0, name: String = "", offset: Int = 0) {
        self.reason = reason
        self.message = message
        self.field = field
        self.name = name
        self.offset = offset
    }

    /// The error with which `check` refuses `field`. The reason is a literal, so that no content can get into it.
    public static func invalid(field: UInt32, _ why: StaticString) -> WireError {
        WireError(.invalid("\(why)"), field: field)
    }

    /// This error, located at `field` and `offset` of a message of `type`. A location that a nested message already set
    /// is kept.
    @usableFromInline
    func located<M: Message>(in type: M.Type, field: UInt32, offset: Int) -> WireError {
        guard message.isEmpty else { return self }
        var location = (field: field, offset: self.offset)
        if case .invalid = reason { location = (self.field, offset) }
        let name = MessageSchema(type).fields.first { $0.number == location.field }?.name ?? ""
        return WireError(reason, message: M.messageName, field: location.field, name: name, offset: location.offset)
    }
}

extension WireError: Equatable {
    public static func == (left: WireError, right: WireError) -> Bool {
        left.reason == right.reason && left.message == right.message && left.field == right.field
            && left.name == right.name && left.offset == right.offset
    }
}

extension WireError: CustomStringConvertible {
    public var description: String { "\(location) \(what) at byte \(offset)" }

    /// `Heartbeat.session (field 1)`.
    private var location: String {
        let message = message.isEmpty ? "message" : message
        if field == 0 { return "a tag of \(message)" }
        return name.isEmpty ? "\(message), field \(field)," : "\(message).\(name) (field \(field))"
    }

    private var what: String {
        switch reason {
        case .truncated: "ends too early"
        case .malformed: "is malformed"
        case .text: "is not UTF-8"
        case .tooLarge: "is too large"
        case .invalid(let why): "is refused (\(why))"
        }
    }
}
