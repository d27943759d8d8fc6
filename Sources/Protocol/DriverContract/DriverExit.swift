/// The exit codes that mean more than a failure to the leader. They are those of sysexits.h, and
/// `Manual/Users/Secrets/WriteSource.md` explains them to a driver's author.
package enum DriverExit: Int32, Sendable {
    /// From `check`: the credential does not exist any more. No login was tried, so a repetition locks nothing.
    case gone = 67
    /// The server does not answer, or is still starting.
    case away = 69
    /// From `prepare`: the credential is made, but does not work everywhere yet. From a store's driver: a rate limit.
    case notYet = 75
    /// A login was refused, and repeating it may lock the account. From `check`: that of the credential.
    case refused = 77
    /// From `check`: the program's own login, that of its seeds, was refused. From a store's `obtain`: so was its token or
    /// key, which no repetition locks.
    case seedRefused = 78
}
