import Model

/// One run of a hook's or a driver's program that the leader owes.
///
/// Leaders change, and a run can be lost with its leader. So calls are never queued: each leader derives them from the
/// store, and a call stays due until its result is in the log. A program may therefore run twice, and can recognise the
/// repetition by `idempotencyKey`.
package struct HookCall: Hashable, Sendable {
    package enum Program: String, Sendable {
        /// Makes a value; without a driver, the leader generates it.
        case obtain
        /// `prepare` creates a version's credential on its server, and `retire` removes it.
        case prepare, retire
        /// Tries the present credential again.
        case check
        /// Tries one version of a rotating login, before tasks get it or before its predecessor ends.
        case trial
        /// Lists the sessions of a rotating login that is about to be retired.
        case sessions

        /// The word that the driver or hook is started with.
        package var step: String { self == .trial ? Program.check.rawValue : rawValue }
    }

    package let secret: SecretID
    package let version: UInt64
    package let program: Program
    /// The log entry that made this call due. It tells the call from an earlier one for the same version.
    package let since: Index

    package init(secret: SecretID, version: UInt64, program: Program, since: Index) {
        self.secret = secret
        self.version = version
        self.program = program
        self.since = since
    }

    /// The same for each repetition of this call, and for no other call.
    package var idempotencyKey: String { "\(secret)-\(version)-\(program.rawValue)-\(since)" }
}
