import Wire

/// The versions of a signing key that a task accepts besides the one that it signs with. `AcceptedKeys` in
/// `proto/model.proto`.
///
/// Replicas can't all change their key at the same moment, and each must accept what the others sign. So a task also has the
/// key that others are about to use, and the one that they have used last.
@frozen
public struct AcceptedKeys: Message {
    /// Shown as `NAME.next`; 0: that name has the current key.
    public var coming: UInt64 = 0
    /// Shown as `NAME.previous`; 0: that name has the current key.
    public var former: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "coming", &coming)
        try coder.uint64(2, "former", &former)
        try coder.unknown(&unknown)
    }
}

extension AcceptedKeys {
    package init(coming: UInt64 = 0, former: UInt64) {
        self.init()
        self.coming = coming
        self.former = former
    }

    /// The versions that are set.
    package var versions: [UInt64] { [coming, former].filter { $0 != 0 } }
}

/// What is added to a signing key's name, in files and in templates, to get one of its accepted keys.
package enum KeySuffix: String, Sendable, CaseIterable {
    case next = ".next"
    case previous = ".previous"

    /// The suffix that a name ends with, and the rest of the name.
    package static func split(_ name: String) -> (key: String, suffix: KeySuffix)? {
        allCases.first { name.hasSuffix($0.rawValue) }.map { (String(name.dropLast($0.rawValue.count)), $0) }
    }
}

/// All of a secret or config that a program must be restarted or notified for: its version, and a signing key's accepted keys.
///
/// A task can get a coming key while its version stays the same, so comparing versions alone would miss that change.
package struct Edition: Hashable, Sendable {
    private let version: UInt64
    private let coming: UInt64
    private let former: UInt64

    package init(_ version: UInt64, _ accepted: AcceptedKeys?) {
        self.version = version
        coming = accepted?.coming ?? 0
        former = accepted?.former ?? 0
    }
}

extension SourceVersion {
    package var edition: Edition { Edition(version, accepted) }

    /// Only the source and its edition, for a task that keeps them for life.
    package var frozen: SourceVersion {
        var frozen = SourceVersion(source, version)
        frozen.accepted = accepted
        return frozen
    }
}
