/// What the leader and the shipped drivers for databases tell each other, beyond the contract of all drivers.
package enum LoginContract {
    /// Set for `check`: a login that the server has lost is made again.
    package static let remakes = "CONCLAVE_REMAKE"
    /// Set for `check`: somebody waits for the answer, so the login is only tried.
    package static let onlyTries = "CONCLAVE_ONLY_TRIES"
    /// Set for `check`: the accounts that no driver has made are listed in the file `others`.
    package static let listsOthers = "CONCLAVE_LISTS_OTHERS"
    /// The seed with the administrator's password.
    package static let passwordSeed = "password"
    /// The length of every password that these drivers invent, in letters and digits.
    package static let passwordLength = 32
}
