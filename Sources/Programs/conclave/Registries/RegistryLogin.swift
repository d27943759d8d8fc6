import Bytes
import Text

/// A user's login to one registry.
struct RegistryLogin: Equatable {
    /// The registry, as Docker's client names it.
    var server: String
    /// `nil`: the secret is an identity token.
    var user: String?
    var secret: String

    /// The value that an engine is sent as `X-Registry-Auth`.
    var engineHeader: SecretBox {
        var fields: JSONObject = ["serveraddress": JSON(server)]
        if let user { fields["username"] = JSON(user) }
        fields[user == nil ? "identitytoken" : "password"] = JSON(secret)
        let text = Base64.text(Bytes(utf8: JSON.object(fields).text))
        // In the alphabet of RFC 4648 §5.
        let bytes = Bytes(text.utf8.map { $0 == UInt8(ascii: "+") ? 0x2d : $0 == UInt8(ascii: "/") ? 0x5f : $0 })
        defer { bytes.wipe() }
        return unsafe bytes.withUnsafeBytes { unsafe SecretBox(SecretBytes(copying: $0)) }
    }
}
