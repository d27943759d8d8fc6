import Bytes
import Wire

/// What an allowance is for.
@frozen
public struct AllowanceKind: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: AllowanceKind { AllowanceKind(rawValue: 0) }
    public static let secret = AllowanceKind(rawValue: 1)
    public static let config = AllowanceKind(rawValue: 2)
    public static let network = AllowanceKind(rawValue: 3)
    public static let volume = AllowanceKind(rawValue: 4)
    public static let bind = AllowanceKind(rawValue: 5)
    public static let port = AllowanceKind(rawValue: 6)
    public static let driver = AllowanceKind(rawValue: 7)
    public static let subnet = AllowanceKind(rawValue: 8)
    public static let hostPrograms = AllowanceKind(rawValue: 9)
    public static let discover = AllowanceKind(rawValue: 10)
    public static let root = AllowanceKind(rawValue: 11)
    public static let certificates = AllowanceKind(rawValue: 12)
    public static let certificateName = AllowanceKind(rawValue: 13)
    public static let alias = AllowanceKind(rawValue: 14)
    public static let audience = AllowanceKind(rawValue: 15)
    public static let names: [(Int32, String)] = [
        (0, "ALLOWANCE_KIND_UNSPECIFIED"),
        (1, "ALLOWANCE_KIND_SECRET"),
        (2, "ALLOWANCE_KIND_CONFIG"),
        (3, "ALLOWANCE_KIND_NETWORK"),
        (4, "ALLOWANCE_KIND_VOLUME"),
        (5, "ALLOWANCE_KIND_BIND"),
        (6, "ALLOWANCE_KIND_PORT"),
        (7, "ALLOWANCE_KIND_DRIVER"),
        (8, "ALLOWANCE_KIND_SUBNET"),
        (9, "ALLOWANCE_KIND_HOST_PROGRAMS"),
        (10, "ALLOWANCE_KIND_DISCOVER"),
        (11, "ALLOWANCE_KIND_ROOT"),
        (12, "ALLOWANCE_KIND_CERTIFICATES"),
        (13, "ALLOWANCE_KIND_CERTIFICATE_NAME"),
        (14, "ALLOWANCE_KIND_ALIAS"),
        (15, "ALLOWANCE_KIND_AUDIENCE"),
    ]
}

/// Lets a stack use one thing outside itself. `Allowance` in `proto/access.proto`.
@frozen
public struct Allowance: Message {
    public var kind = AllowanceKind.unspecified
    /// As in the flag of `conclave stack allow`; empty if that takes none.
    public var value = ""
    /// The ID of the secret, config or network; set by apply. Empty: a network that has only a name.
    public var id = Bytes()
    /// Set by apply.
    public var since = Timestamp.zero
    /// When it was withdrawn; 0: it is in force.
    public var ended = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "kind", &kind)
        try coder.string(2, "value", &value)
        try coder.bytes(3, "id", &id)
        try coder.uint64(4, "since", &since)
        try coder.uint64(5, "ended", &ended)
        try coder.unknown(&unknown)
    }
}

/// The allowances of one stack. They outlive its services. `StackAllowances` in `proto/access.proto`.
@frozen
public struct StackAllowances: Message {
    public var stack = ""
    public var allowances: [Allowance] = []
    /// Withdrawn allowances that gave access to values; they are kept as long as a version from their time is.
    public var ended: [Allowance] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "stack", &stack)
        try coder.messages(2, "allowances", &allowances)
        try coder.messages(3, "ended", &ended)
        try coder.unknown(&unknown)
    }
}

extension AllowanceKind {
    /// The name of its flag, such as `host-programs`.
    package var word: String {
        let name = Self.names.first { $0.0 == rawValue }?.1 ?? ""
        return name.split(separator: "_").dropFirst(2).joined(separator: "-").lowercased()
    }

    package var hasValue: Bool { ![.hostPrograms, .discover, .root, .certificates].contains(self) }
}

extension Allowance {
    package init(_ kind: AllowanceKind, _ value: String = "") {
        self.init()
        self.kind = kind
        self.value = value
    }
}
