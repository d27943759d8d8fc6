import Model

extension CredentialCheck {
    /// Whether the check has shown that an old version's login does not work, perhaps while that was the current one.
    package func lacksLogin(of number: UInt64) -> Bool {
        lostVersions.contains(number) || version == number && outcome.deniesLogin
    }
}
