import DockerJSON
import Model
import Text

/// Asks a registry for the digest of a tag. It is a `HEAD` request, which registries do not count as a pull.
///
/// `curl` speaks TLS, and reads its options from standard input so that no login is in an argument list.
package struct TagLookup {
    package enum Outcome: Equatable {
        case digest(String)
        case refused(RegistryRefusal)
        /// This machine can't tell, but a node may have another route or a stored login.
        case unknown(String)
        /// The registry does not answer, or answers that it is out of order.
        case away(String)

        /// Why the tag was not resolved; `nil`: it was.
        package var complaint: String? {
            switch self {
            case .digest: nil
            case .refused(let refusal): "\(refusal)"
            case .unknown(let why), .away(let why): why
            }
        }

        /// Whether the fault is the registry's, so that a node's login or certificates would not help.
        package var failsForNodes: Bool {
            switch self {
            case .digest, .refused: false
            case .unknown(let why): why == TagLookup.missingTag
            case .away: true
            }
        }
    }

    package typealias Options = [(name: String, value: String?)]

    let image: ImageName
    let login: RegistryLogin?
    let send: (Options) throws(Failure) -> RegistryResponse

    package static let curl = [
        "curl", "--disable", "--silent", "--show-error", "--include", "--globoff", "--config", "-",
    ]
    package static let timeLimit = Duration.seconds(20)

    package static let missingTag = "the registry has no such tag, so only a node that has it can run it"

    private static let accepted = [
        "oci.image.index.v1", "docker.distribution.manifest.list.v2", "oci.image.manifest.v1",
        "docker.distribution.manifest.v2",
    ].map { "application/vnd.\($0)+json" }.joined(separator: ", ")

    /// What curl says of a registry that answers with a certificate that this machine does not trust, or without TLS.
    private static let tlsComplaints = [
        "curl: (51)", "curl: (60)", "curl: (77)", "wrong version number", "packet length too long",
        "unexpected TLS packet",
    ]

    /// - Parameter send: runs `curl` with the `configuration` of its options.
    package init(
        image: ImageName, login: RegistryLogin?, send: @escaping (Options) throws(Failure) -> RegistryResponse
    ) {
        self.image = image
        self.login = login
        self.send = send
    }

    package func resolveTag() -> Outcome {
        let response: RegistryResponse
        do throws(Failure) { response = try askRegistry() } catch { return Self.outcome(of: error) }
        if let refusal = RegistryRefusal(status: response.status) {
            return login == nil && refusal == .login ? .unknown("\(refusal)") : .refused(refusal)
        }
        if response.status == 404 {
            return .unknown(Self.missingTag)
        }
        if response.status >= 500 { return .away("the registry answers with status \(response.status)") }
        guard response.status == 200, let digest = response.headers["docker-content-digest"], ImageName.isDigest(digest)
        else { return .unknown("the registry answers with status \(response.status) and no digest") }
        return .digest(digest)
    }

    private static func outcome(of failure: Failure) -> Outcome {
        // `env` starts curl, and complains if there is none.
        let hasCurlRun = failure.code == .unavailable && !failure.message.hasPrefix("env: ")
        let hasAnswered = tlsComplaints.contains { failure.message.contains($0) }
        return hasCurlRun && !hasAnswered ? .away(failure.message) : .unknown(failure.message)
    }

    private var isUsual: Bool { RegistryLogin.host(image.registry) == ImageName.usualRegistry }
    /// Only a registry on this machine is asked without TLS, as by Docker.
    private var isLocal: Bool { ["localhost", "127.0.0.1"].contains(image.registry.prefix { $0 != ":" }) }

    private var repository: String {
        let prefix = image.registry + "/"
        let path = String(image.repository.dropFirst(image.repository.hasPrefix(prefix) ? prefix.count : 0))
        return isUsual && !path.contains("/") ? "library/\(path)" : path
    }

    private func askRegistry() throws(Failure) -> RegistryResponse {
        if isLocal, let response = try? askForManifest(scheme: "http"), response.status != 400 { return response }
        return try askForManifest(scheme: "https")
    }

    private func askForManifest(scheme: String) throws(Failure) -> RegistryResponse {
        let host = isUsual ? "registry-1.\(ImageName.usualRegistry)" : image.registry
        let head: Options =
            target("\(scheme)://\(host)/v2/\(repository)/manifests/\(image.digest ?? image.tag ?? "latest")")
            + [("head", nil), ("location", nil), ("header", "Accept: \(Self.accepted)")]
        let first = try send(head)
        guard first.status == 401 else { return first }
        guard let challenge = first.bearerChallenge else { return password.isEmpty ? first : try send(head + password) }
        let grant = try send(tokenRequest(challenge))
        let answer = try? JSON.read(Array(grant.body.utf8))
        guard let token = answer?["token"]?.string ?? answer?["access_token"]?.string else { return grant }
        return try send(head + [("oauth2-bearer", token)])
    }

    private func target(_ url: String) -> Options {
        isLocal ? [("url", url), ("proto", "=http,https"), ("noproxy", "*")] : [("url", url), ("proto", "=https")]
    }

    private var password: Options {
        guard let login, let user = login.user else { return [] }
        return [("user", "\(user):\(login.secret)")]
    }

    private func tokenRequest(_ challenge: [String: String]) -> Options {
        var options = target(challenge["realm"] ?? "") + password
        var fields = ["service=\(challenge["service"] ?? "")", "scope=repository:\(repository):pull"]
        if let login, login.user == nil {
            fields += ["grant_type=refresh_token", "client_id=conclave", "refresh_token=\(login.secret)"]
        } else {
            options.append(("get", nil))
        }
        for field in fields { options.append(("data-urlencode", field)) }
        return options
    }

    // MARK: - curl

    /// The options as a file of curl. A registry chooses some values, which must not become options themselves.
    package static func configuration(_ options: Options) -> String {
        var text = ""
        for (name, value) in options {
            let escaped = (value ?? "").unicodeScalars.filter { $0.value >= 0x20 }.map {
                $0 == "\"" || $0 == "\\" ? "\\\($0)" : "\($0)"
            }
            text += value == nil ? "\(name)\n" : "\(name) = \"\(escaped.joined())\"\n"
        }
        return text
    }
}
