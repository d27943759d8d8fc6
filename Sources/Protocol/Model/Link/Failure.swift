import Wire

/// The reason for a failure. The numbers are stable; each maps to one exit code of the command line.
@frozen
public struct FailureCode: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Something else; exit code 1.
    @inlinable public static var unspecified: FailureCode { FailureCode(rawValue: 0) }
    /// An invalid value, or one over a limit; exit code 2.
    public static let invalid = FailureCode(rawValue: 2)
    /// Exit code 3.
    public static let notFound = FailureCode(rawValue: 3)
    /// Exit code 4.
    public static let denied = FailureCode(rawValue: 4)
    /// Exists, in use, or a stale revision; exit code 5.
    public static let conflict = FailureCode(rawValue: 5)
    /// No leader, unreachable, or busy; exit code 6.
    public static let unavailable = FailureCode(rawValue: 6)
    /// Exit code 7.
    public static let locked = FailureCode(rawValue: 7)
    /// Exit code 8.
    public static let timedOut = FailureCode(rawValue: 8)
    /// Corruption or an impossible state; exit code 9.
    public static let integrity = FailureCode(rawValue: 9)
    /// Known, but not implemented in this version; exit code 1.
    public static let unimplemented = FailureCode(rawValue: 32)
    /// A request for the leader reached a follower, or a node that has lost its leader; exit code 6.
    public static let notLeader = FailureCode(rawValue: 33)
    /// It is not known, or can no longer be known, whether a request was carried out; exit code 8.
    public static let unknownOutcome = FailureCode(rawValue: 34)
    /// The program of an `exec` can't be executed; exit code 126.
    public static let notExecutable = FailureCode(rawValue: 126)
    /// The program of an `exec` was not found; exit code 127.
    public static let programNotFound = FailureCode(rawValue: 127)
    public static let names: [(Int32, String)] = [
        (0, "FAILURE_CODE_UNSPECIFIED"),
        (2, "FAILURE_CODE_INVALID"),
        (3, "FAILURE_CODE_NOT_FOUND"),
        (4, "FAILURE_CODE_DENIED"),
        (5, "FAILURE_CODE_CONFLICT"),
        (6, "FAILURE_CODE_UNAVAILABLE"),
        (7, "FAILURE_CODE_LOCKED"),
        (8, "FAILURE_CODE_TIMED_OUT"),
        (9, "FAILURE_CODE_INTEGRITY"),
        (32, "FAILURE_CODE_UNIMPLEMENTED"),
        (33, "FAILURE_CODE_NOT_LEADER"),
        (34, "FAILURE_CODE_UNKNOWN_OUTCOME"),
        (126, "FAILURE_CODE_NOT_EXECUTABLE"),
        (127, "FAILURE_CODE_PROGRAM_NOT_FOUND"),
    ]

    /// The command line's exit code.
    public var exitCode: Int32 {
        switch self {
        case .invalid, .notFound, .denied, .conflict, .unavailable, .locked, .timedOut, .integrity, .notExecutable,
            .programNotFound:
            rawValue
        case .notLeader: Self.unavailable.rawValue
        case .unknownOutcome: Self.timedOut.rawValue
        default: 1
        }
    }
}

/// A failure, explained for a person. `Failure` in `proto/link.proto`. Never holds a secret's value.
@frozen
public struct Failure: Message, Error {
    public var code = FailureCode.unspecified
    /// A one-sentence description of the failure.
    public var message = ""
    /// The cause; empty: the message already gives it.
    public var why = ""
    /// What to do next; empty: nothing helps.
    public var advice = ""
    /// The exact cause; unspecified: the code says all that programs need.
    public var recordedReason = FailureReason.unspecified
    /// What the request has named, if the reason mentions it.
    public var subject = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public init(_ code: FailureCode, _ message: String, why: String = "", try advice: String = "") {
        self.code = code
        self.message = message
        self.why = why
        self.advice = advice
    }

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "code", &code)
        try coder.string(2, "message", &message)
        try coder.string(3, "why", &why)
        try coder.string(4, "advice", &advice)
        try coder.enumeration(5, "reason", &recordedReason)
        try coder.string(6, "subject", &subject)
        try coder.unknown(&unknown)
    }
}

// MARK: - Failures that several modules report

extension Failure {
    package static let keyUnknown = Failure(
        .denied, "the cluster does not know this key", why: "it has expired, or it or its user was removed",
        try: "conclave login with a new invitation, which an administrator makes with: conclave user invite NAME")
    package static let invitationUnknown = Failure(
        .denied, "the invitation is not valid",
        why: "it was used already, is older than a day, or its user was removed",
        try: "ask an administrator to run: conclave user invite NAME")
}
