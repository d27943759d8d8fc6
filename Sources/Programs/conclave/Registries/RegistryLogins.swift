import Glibc
import Linux
import Meanings
import Model
import Registries
import Text

/// The logins to image registries that this user's Docker client keeps: in its `config.json`, or in the credential
/// helpers that the file names.
///
/// A login is briefly in this command's ordinary memory, as it is in that client's. The login that is passed on is a
/// secret like any other.
struct RegistryLogins {
    let path: String
    var askHelper: (_ name: String, _ server: String) throws(Failure) -> RegistryLogin? = CredentialHelper.login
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

    /// This user's logins. Without the file, as in a CI job or in the client's image, a variable may hold its text.
    static func ofUser() throws(Failure) -> RegistryLogins {
        func variable(_ name: String) -> String? {
            environmentVariable(name).flatMap { $0.isEmpty ? nil : $0 }
        }
        let folder = variable("DOCKER_CONFIG") ?? "\(variable("HOME") ?? "")/.docker"
        let path = "\(folder)/config.json"
        guard unsafe access(path, F_OK) == 0 else {
            let text = variable("DOCKER_AUTH_CONFIG")
            return try RegistryLogins(Array((text ?? "{}").utf8), path: text == nil ? path : "DOCKER_AUTH_CONFIG")
        }
        return try RegistryLogins(try ValueInput.text(path, limit: maxBytes), path: path)
    }

    /// The login that Docker's client would use; `nil`: there is none.
    ///
    /// - Parameter warn: receives the failure of a helper whose login is not known to be needed.
    func login(for registry: String, warn: (String) -> Void) throws(Failure) -> RegistryLogin? {
        let host = RegistryLogin.host(registry)
        let listed = entry(of: host, in: "auths")
        let ownHelper = entry(of: host, in: "credHelpers")
        let server = listed?.key ?? (host == ImageName.usualRegistry ? "https://index.\(host)/v1/" : host)
        let written = listed.flatMap { Self.login($0.value, server: server) }
        guard let helper = ownHelper?.value.string ?? config["credsStore"]?.string, !helper.isEmpty else {
            return written
        }
        do throws(Failure) {
            return try askHelper(helper, server) ?? written
        } catch {
            // `docker login` lists each registry in the file, also when a helper keeps the login.
            if written == nil, listed != nil || ownHelper != nil { throw error }
            warn("\(error.message): \(error.why)")
            return written
        }
    }

    private func entry(of host: String, in section: String) -> (key: String, value: JSON)? {
        let entries = config[section]?.object ?? JSONObject()
        // Docker's client keeps the tokens of its own website under longer keys of the same host.
        let key = entries.keys.filter { RegistryLogin.host($0) == host }.min { $0.count < $1.count }
        guard let key, let value = entries[key] else { return nil }
        return (key, value)
    }

    private static func login(_ entry: JSON, server: String) -> RegistryLogin? {
        if let token = entry["identitytoken"]?.string, !token.isEmpty {
            return RegistryLogin(server: server, user: nil, secret: token)
        }
        let pair = entry["auth"]?.string.flatMap { Base64.bytes($0) }
        guard let pair, let colon = pair.firstIndex(of: UInt8(ascii: ":")) else {
            guard let user = entry["username"]?.string, let secret = entry["password"]?.string, !secret.isEmpty else {
                return nil
            }
            return RegistryLogin(server: server, user: user, secret: secret)
        }
        // Old clients wrote zeros at the end.
        return RegistryLogin(
            server: server, user: String(decoding: pair[..<colon], as: UTF8.self),
            secret: String(decoding: pair[(colon + 1)...].prefix { $0 != 0 }, as: UTF8.self))
    }
}
