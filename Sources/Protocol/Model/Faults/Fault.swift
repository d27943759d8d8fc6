import Wire

/// Why a task, a version, a hook or a node has failed. `Fault` in `proto/model.proto`.
///
/// Programs act on `reason`, never on the words. The description is `text` alone, and so is safe for logs.
@frozen
public struct Fault: Message, Hashable, CustomStringConvertible, ExpressibleByStringInterpolation {
    public var reason = FaultReason.unspecified
    /// Conclave's own words; never a program's.
    public var text = ""
    public var output = ProgramOutput()
    /// What has failed, where the owner of the fault has several: a task's ID, or a port such as `80/tcp`.
    public var subject = ""
    /// For a fault of a node: when it began, by the node's clock.
    public var since = Timestamp.zero
    /// For a fault of a node: how to fix it on that host, with the commands last; empty: the node does not know.
    public var advice = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public init(stringLiteral text: String) { self.text = text }

    public init(_ reason: FaultReason = .unspecified, text: String, output: ProgramOutput = ProgramOutput()) {
        self.reason = reason
        self.text = text
        self.output = output
    }

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "reason", &reason)
        try coder.string(2, "text", &text)
        try coder.string(3, "output", &output.text)
        try coder.string(4, "subject", &subject)
        try coder.uint64(5, "since", &since)
        try coder.string(6, "advice", &advice)
        try coder.unknown(&unknown)
    }

    public var description: String { text }

    public func hash(into hasher: inout Hasher) { hasher.combine(text) }

    /// The text and the output, for an administrator's terminal.
    public var revealed: String { [text, output.revealed].filter { !$0.isEmpty }.joined(separator: ": ") }
}

extension Fault {
    /// The same fault with words before its text, and perhaps with another reason.
    package func prefixed(_ words: String, as reason: FaultReason? = nil) -> Fault {
        var fault = self
        fault.text = text.isEmpty ? words.trimmingSeparator : words + text
        fault.reason = reason ?? self.reason
        return fault
    }

    /// The fault cut to the size that is kept, about one sentence in all: its sender may be hostile.
    package var bounded: Fault {
        var fault = Fault(reason, text: text.abridged(to: Limits.sentenceBytes / 2))
        // Half a command would be worse than none.
        if advice.utf8.count <= Limits.sentenceBytes - fault.text.utf8.count, output.revealed.isEmpty {
            fault.advice = advice
        }
        fault.output = ProgramOutput(output.revealed.abridged(to: Limits.sentenceBytes - fault.text.utf8.count))
        fault.subject = subject.prefix(bytes: StoreLimits.nameBytes)
        fault.since = since
        return fault
    }
}

extension String {
    fileprivate var trimmingSeparator: String { hasSuffix(": ") ? String(dropLast(2)) : self }
}
