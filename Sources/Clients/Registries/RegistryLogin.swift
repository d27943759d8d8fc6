import Bytes
import Meanings
import Model
import Text

/// A user's login to one registry.
package struct RegistryLogin: Equatable {
    /// The registry, as Docker's client names it.
    package var server: String
    /// `nil`: the secret is an identity token.
    package var user: String?
    package var secret: String

    package init(server: String, user: String?, secret: String) {
        self.server = server
        self.user = user
        self.secret = secret
    }

    /// The login in a client's `X-Registry-Auth`; `nil`: it has none, as for a public image.
    package init?(header: String) {
        let text = String(header.map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 })
        guard let bytes = Base64.bytes(text), let fields = try? JSON.read(bytes).object else { return nil }
        func field(_ name: String) -> String {
            zip(fields.keys, fields.values).first { $0.0.lowercased() == name }?.1.string ?? ""
        }
        let token = field("identitytoken")
        server = field("serveraddress")
        user = token.isEmpty ? field("username") : nil
        secret = token.isEmpty ? field("password") : token
        if secret.isEmpty { return nil }
    }

    /// The value that an engine is sent as `X-Registry-Auth`.
    package var engineHeader: SecretBox {
        var fields: JSONObject = ["serveraddress": JSON(server)]
        if let user { fields["username"] = JSON(user) }
        fields[user == nil ? "identitytoken" : "password"] = JSON(secret)
        let text = Base64.text(Bytes(utf8: JSON.object(fields).text))
        // In the alphabet of RFC 4648 §5.
        let bytes = Bytes(text.utf8.map { $0 == UInt8(ascii: "+") ? 0x2d : $0 == UInt8(ascii: "/") ? 0x5f : $0 })
        defer { bytes.wipe() }
        return unsafe bytes.withUnsafeBytes { unsafe SecretBox(SecretBytes(copying: $0)) }
    }

    /// The host in a key of `auths`; Docker's own registry is written `https://index.docker.io/v1/`.
    package static func host(_ key: String) -> String {
        let host = String(URLParts(key).server)
        return ["index.", "registry-1."].contains { host == $0 + ImageName.usualRegistry }
            ? ImageName.usualRegistry : host
    }
}
