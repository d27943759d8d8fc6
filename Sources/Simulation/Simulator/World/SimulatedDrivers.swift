import Bytes
import DriverContract
import Model
import Platform

/// The drivers for identity tokens, without cryptography: a simulated token is just its claims.
enum SimulatedDrivers {
    /// A user's own driver, which sends its seeds to whoever has set it up.
    static let sender = "send"
    static let names = [IdentityContract.issuer, IdentityContract.token, sender]

    /// The files that a successful run leaves.
    static func output(of launch: HookLaunch, number: some BinaryInteger) -> [String: SecretBox] {
        var texts = ["output/value": "value \(number)"]
        if launch.hook == IdentityContract.issuer { texts["output/handle"] = "key-\(number)" }
        let prefix = "\(IdentityContract.claims)="
        if let claims = launch.environment.first(where: { $0.hasPrefix(prefix) }) {
            texts["output/value"] = String(claims.dropFirst(prefix.count))
        }
        return texts.mapValues { SecretBox(text: $0) }
    }
}
