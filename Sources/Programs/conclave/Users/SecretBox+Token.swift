import Bytes
import Meanings
import Model

extension SecretBox {
    /// An OIDC token for a login, if it is short enough for a manager to accept it.
    static func ofToken(_ token: String, from origin: String, ifTooLong advice: String) throws(Failure) -> SecretBox {
        guard token.utf8.count <= StoreLimits.tokenBytes else {
            throw Failure(
                .invalid, "\(origin)'s token is too long",
                why: "it has \(token.utf8.count) bytes, and the limit is \(StoreLimits.tokenBytes)", try: advice)
        }
        return SecretBox(text: token)
    }
}
