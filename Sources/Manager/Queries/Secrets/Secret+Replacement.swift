import DriverContract
import Model
import Wire

// How a secret is replaced, in the words of our advice. A value has leaked if a leaver, a compromised node or the reader of
// a log may know it.

extension IdentityContract {
    /// The command that ends all identity tokens at once.
    package static let withdrawal = "conclave issuer rotate --leaked"
}

extension Secret {
    /// The advice for a leaked value, if an update or a rotation would not mend the leak.
    package var ownReplacement: String? {
        switch traits.remedy {
        case .newValue, .newKey: nil
        case .reencryption: "replace it yourself, and re-encrypt with the application's own tool"
        case .newLogin where isObtained || !hook.isEmpty: nil
        case .newLogin: "change it at the registry, log in again, and deploy with --with-registry-auth"
        case .newURL: "get a new URL from its receiver, then: conclave notify set"
        case .newRoot: "replace the root: conclave authority rotate"
        case .withdrawal: "withdraw the key, which can sign any token: \(IdentityContract.withdrawal)"
        case .expiry: "wait until it has expired, or end it now: \(IdentityContract.withdrawal)"
        }
    }

    /// What an update or a rotation needs before the secret's name, so that the leaked value is no longer accepted.
    package var leakOption: String { traits.remedy == .newKey ? "--leaked " : "" }
}

extension SecretRole {
    /// The advice for a change that the role does not take.
    package func ownWay(for secret: Secret) -> String {
        switch traits.remedy {
        case .newRoot: "conclave authority --help"
        case .withdrawal: "conclave issuer --help"
        case .newURL: "conclave notify set --help"
        case .expiry: "x-identity in a stack file, or conclave service create --identity"
        case .newLogin: "log in at the registry, and deploy with --with-registry-auth"
        case .newValue, .newKey, .reencryption:
            "conclave secret rotate \(secret.name); or to give it values yourself: "
                + "conclave secret update --driver \"\" \(secret.name)"
        }
    }
}
