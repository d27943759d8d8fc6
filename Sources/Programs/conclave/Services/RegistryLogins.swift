import Bytes
import Glibc
import Linux
import Model
import Text

/// The logins to image registries that this user's Docker client keeps: `auths` in its `config.json`.
///
/// That file holds the logins in plain text, so having them briefly in this command's memory adds no risk. The login
/// that is passed on is a secret like any other.
struct RegistryLogins {
    let path: String
    private let config: JSON

    /// The size limit of the file: far more than a client writes.
    private static let maxBytes = 1 << 20

    init(_ text: [UInt8], path: String) throws(Failure) {
        self.path = path
        do {
            config = try JSON.read(text)
        } catch {
            throw Failure(.invalid, "\(path.printable) is not JSON", why: "\(error)")
        }
    }

    /// This user's logins; empty when there is no such file.
    static func ofUser() throws(Failure) -> RegistryLogins {
        func variable(_ name: String) -> String? {
            environmentVariable(name).flatMap { $0.isEmpty ? nil : $0 }
        }
        let folder = variable("DOCKER_CONFIG") ?? "\(variable("HOME") ?? "")/.docker"
        let path = "\(folder)/config.json"
        guard unsafe access(path, F_OK) == 0 else { return try RegistryLogins(Array("{}".utf8), path: path) }
        return try RegistryLogins(try ValueInput.text(path, limit: maxBytes), path: path)
    }

    /// The value that an engine is sent as `X-Registry-Auth`; `nil`: there is no login for `registry`.
    func credentials(for registry: String) throws(Failure) -> SecretBox? {
        let logins = config["auths"]?.object ?? JSONObject()
        guard let key = logins.keys.first(where: { Self.host($0) == registry }) else {
            try refuseHelper(registry)
            return nil
        }
        guard let login = logins[key], let fields = Self.fields(login, server: key) else {
            try refuseHelper(registry)
            return nil
        }
        let text = Base64.text(Bytes(utf8: JSON.object(fields).text))
        // In the alphabet of RFC 4648 §5.
        let bytes = Bytes(text.utf8.map { $0 == UInt8(ascii: "+") ? 0x2d : $0 == UInt8(ascii: "/") ? 0x5f : $0 })
        defer { bytes.wipe() }
        return unsafe bytes.withUnsafeBytes { unsafe SecretBox(SecretBytes(copying: $0)) }
    }

    /// Throws if a credential helper keeps the login: conclave can't query such helpers.
    private func refuseHelper(_ registry: String) throws(Failure) {
        let helpers = config["credHelpers"]?.object ?? JSONObject()
        let key = helpers.keys.first { Self.host($0) == registry }
        guard let helper = key.flatMap({ helpers[$0]?.string }) ?? config["credsStore"]?.string else { return }
        throw Failure(
            .unimplemented, "the login to \(registry.printable) is not in \(path.printable)",
            why:
                "docker-credential-\(helper.printable) stores that login, and conclave can only read logins from the file",
            try:
                "DOCKER_CONFIG=DIR docker login \(registry.printable), with another DIR, and the same DOCKER_CONFIG here"
        )
    }

    private static func fields(_ login: JSON, server: String) -> JSONObject? {
        var fields: JSONObject = ["serveraddress": JSON(server)]
        if let token = login["identitytoken"]?.string, !token.isEmpty {
            fields["identitytoken"] = JSON(token)
            return fields
        }
        let pair = login["auth"]?.string.flatMap { Base64.bytes($0) }
        guard let pair, let colon = pair.firstIndex(of: UInt8(ascii: ":")) else { return nil }
        fields["username"] = JSON(String(decoding: pair[..<colon], as: UTF8.self))
        // Old clients wrote zeros at the end.
        fields["password"] = JSON(
            String(decoding: pair[(colon + 1)...].prefix { $0 != 0 }, as: UTF8.self))
        return fields
    }

    /// The host in a key of `auths`; Docker's own registry is written `https://index.docker.io/v1/`.
    private static func host(_ key: String) -> String {
        var rest = key[...]
        for scheme in ["https://", "http://"] where rest.hasPrefix(scheme) { rest.removeFirst(scheme.count) }
        let host = String(rest.prefix { $0 != "/" })
        return host == "index.docker.io" ? ImageName.usualRegistry : host
    }
}
