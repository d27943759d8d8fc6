import DockerJSON
import HTTP
import Meanings
import Model
import Text

/// Asks a registry for the digest of a tag. It is a `HEAD` request, which registries do not count as a pull.
package struct TagLookup {
    package enum Outcome: Equatable {
        case digest(String)
        case refused(RegistryRefusal)
        case missingTag
        /// The registry wants a login, and the lookup had none. A node may have a stored one.
        case needsLogin
        /// This machine can't tell, but a node may have another route or a stored login.
        case unknown(String)
        /// The registry does not answer, or answers that it is out of order.
        case away(String)

        /// Why the tag was not resolved; `nil`: it was.
        package var complaint: String? {
            switch self {
            case .digest: nil
            case .refused(let refusal): "\(refusal)"
            case .missingTag: "the registry has no such tag, so only a node that has it can run it"
            case .needsLogin: "\(RegistryRefusal.login)"
            case .unknown(let why), .away(let why): why
            }
        }

        /// Whether the fault is the registry's, so that a node's login or certificates would not help.
        package var failsForNodes: Bool {
            switch self {
            case .digest, .refused, .needsLogin, .unknown: false
            case .missingTag, .away: true
            }
        }
    }

    /// A way to speak to the registry.
    private struct Route {
        var scheme = "https"
        /// The first that fits is used.
        var choices: [RegistryTrust.Choice]
    }

    let image: ImageName
    let login: RegistryLogin?
    let trust: RegistryTrust
    let send: (WebRequest) throws(Failure) -> WebResponse

    package static let timeLimit = Duration.seconds(20)

    private static let accepted = [
        "oci.image.index.v1", "docker.distribution.manifest.list.v2", "oci.image.manifest.v1",
        "docker.distribution.manifest.v2",
    ].map { "application/vnd.\($0)+json" }.joined(separator: ", ")

    /// What curl says of a registry that answers with a certificate that this machine does not trust, wants one that
    /// this machine lacks, or answers without TLS.
    private static let tlsComplaints = [
        "curl: (51)", "curl: (58)", "curl: (60)", "curl: (77)", "wrong version number", "packet length too long",
        "unexpected TLS packet", " alert ",
    ]

    /// - Parameter send: fails with `unavailable` and curl's complaint if there is no response.
    package init(
        image: ImageName, login: RegistryLogin?, trust: RegistryTrust = RegistryTrust(),
        send: @escaping (WebRequest) throws(Failure) -> WebResponse
    ) {
        self.image = image
        self.login = login
        self.trust = trust
        self.send = send
    }

    package func resolveTag() -> Outcome {
        let response: WebResponse
        do throws(Failure) { response = try askRegistry() } catch { return Self.outcome(of: error) }
        if let refusal = RegistryRefusal(status: response.status) {
            return login == nil && refusal == .login ? .needsLogin : .refused(refusal)
        }
        if response.status == 404 { return .missingTag }
        if response.status >= 500 { return .away("the registry answers with status \(response.status)") }
        guard response.status == 200, let digest = response.headers["docker-content-digest"], ImageName.isDigest(digest)
        else { return .unknown("the registry answers with status \(response.status) and no digest") }
        return .digest(digest)
    }

    private static func outcome(of failure: Failure) -> Outcome {
        // `env` starts curl, and complains if there is none.
        let hasCurlRun = failure.code == .unavailable && !failure.message.hasPrefix("env: ")
        return hasCurlRun && !isOfTLS(failure.message) ? .away(failure.message) : .unknown(failure.message)
    }

    private static func isOfTLS(_ complaint: String) -> Bool { tlsComplaints.contains { complaint.contains($0) } }

    /// Whether an insecure registry would cause the complaint. One without TLS may have nothing on the port of HTTPS.
    package static func mayBeInsecure(_ complaint: String) -> Bool {
        isOfTLS(complaint) || ["curl: (7)", "curl: (35)"].contains { complaint.contains($0) }
    }

    private var isUsual: Bool { RegistryLogin.host(image.registry) == ImageName.usualRegistry }
    /// A registry on this machine is asked without TLS first, and without a proxy.
    private var isLocal: Bool { ["localhost", "127.0.0.1"].contains(URLParts(image.registry).host) }

    private var repository: String {
        let prefix = image.registry + "/"
        let path = String(image.repository.dropFirst(image.repository.hasPrefix(prefix) ? prefix.count : 0))
        return isUsual && !path.contains("/") ? "library/\(path)" : path
    }

    private var host: String { isUsual ? "registry-1.\(ImageName.usualRegistry)" : image.registry }

    /// Like an engine, falls back to an unverified certificate and then to plain HTTP, if the registry is insecure.
    private func askRegistry() throws(Failure) -> WebResponse {
        let plain = Route(scheme: "http", choices: trust.verifiedChoices)
        if isLocal, let response = try? askForManifest(by: plain), response.status != 400 { return response }
        do throws(Failure) {
            return try askForManifest(by: Route(choices: trust.verifiedChoices))
        } catch {
            guard Self.mayBeInsecure(error.message) else { throw error }
            let insecure = trust.findInsecure()
            let unverified = Route(choices: trust.unverifiedChoices)
            for route in isLocal ? [unverified] : [unverified, plain] where isInsecure(among: insecure, by: route) {
                // A server of HTTPS answers a plain request with 400.
                if let response = try? askForManifest(by: route), response.status != 400 { return response }
            }
            throw error
        }
    }

    private func isInsecure(among insecure: [String], by route: Route) -> Bool {
        if insecure.contains(where: { RegistryTrust.isCovered(image, by: $0) }) { return true }
        let ranges = insecure.compactMap { Subnet($0) }
        guard !ranges.isEmpty, let address = IPv4Address(endpoint: host) ?? findAddress(by: route) else { return false }
        return ranges.contains { $0.contains(address) }
    }

    /// Lets curl resolve the registry's name, which would block a gateway's loop. No login is sent.
    private func findAddress(by route: Route) -> IPv4Address? {
        var probe = request(for: "\(route.scheme)://\(host)/v2/", route)
        probe.method = .head
        probe.proxy = .direct
        probe.asksAddress = true
        return (try? send(probe, by: route)).flatMap { IPv4Address($0.address) }
    }

    private func askForManifest(by route: Route) throws(Failure) -> WebResponse {
        let reference = image.digest ?? image.tag ?? "latest"
        var head = request(for: "\(route.scheme)://\(host)/v2/\(repository)/manifests/\(reference)", route)
        head.method = .head
        head.followsRedirects = true
        head.headers = ["Accept: \(Self.accepted)"]
        let first = try send(head, by: route)
        guard first.status == 401 else { return first }
        guard let challenge = first.bearerChallenge else {
            head.login = password
            return password == nil ? first : try send(head, by: route)
        }
        let grant = try send(tokenRequest(challenge, route), by: route)
        let answer = try? JSON.read(grant.body)
        guard let token = answer?["token"]?.string ?? answer?["access_token"]?.string else { return grant }
        head.login = .bearer(token)
        return try send(head, by: route)
    }

    /// The choice is made for each request, since the token server may have another authority than the registry.
    private func send(_ request: WebRequest, by route: Route) throws(Failure) -> WebResponse {
        func send(with choice: RegistryTrust.Choice?) throws(Failure) -> WebResponse {
            var request = request
            request.trust = choice?.trust ?? .system
            request.clientCertificate = choice?.client
            return try self.send(request)
        }
        for choice in route.choices.dropLast() {
            do throws(Failure) { return try send(with: choice) } catch {
                guard Self.isOfTLS(error.message) else { throw error }
            }
        }
        return try send(with: route.choices.last)
    }

    private func request(for url: String, _ route: Route) -> WebRequest {
        var request = WebRequest(url)
        request.needsTLS = !isLocal && route.scheme != "http"
        if isLocal { request.proxy = .direct }
        return request
    }

    private var password: WebRequest.Login? {
        guard let login, let user = login.user else { return nil }
        return .password(user: user, login.secret)
    }

    private func tokenRequest(_ challenge: [String: String], _ route: Route) -> WebRequest {
        var request = request(for: challenge["realm"] ?? "", route)
        request.login = password
        let fields = [("service", challenge["service"] ?? ""), ("scope", "repository:\(repository):pull")]
        if let login, login.user == nil {
            let refresh = [("grant_type", "refresh_token"), ("client_id", "conclave"), ("refresh_token", login.secret)]
            request.method = .post(WebRequest.form(fields + refresh))
        } else {
            request.addQuery(WebRequest.form(fields))
        }
        return request
    }
}
