import Bytes
import DriverContract
import Glibc
import HTTP
import StoreAPIs
import Text

/// Requests to an outside store. No redirect is followed: it would take the token elsewhere.
///
/// A request is never repeated here. The leader retries the whole run, and is told how long the store wants to rest.
struct StoreClient {
    static let settings =
        [Setting("proxy", "the URL of a proxy through which to reach the server", defaultValue: "")]
        + Setting.authority + Setting.clientCertificate
    static let plainHTTP = Setting.boolean(
        "plain-http", "whether address may begin with http://, so that the login and the values travel unencrypted",
        defaultValue: false)

    private let run: DriverRun
    private let store: StoreKind
    private let address: String
    /// The setting that gives the address, for messages.
    private let setting: String
    /// What all requests have in common.
    private let common: WebRequest

    init(
        _ run: DriverRun, of store: StoreKind, at given: String, from setting: String = "address",
        allowsPlainHTTP: Bool
    ) throws(Failure) {
        var address = given
        while address.hasSuffix("/") { address.removeLast() }
        // A path is appended to the address, so even an empty query or fragment would swallow it.
        guard let url = ServerURL(address), !url.hasLogin, !address.contains(where: "?# ".contains) else {
            throw Failure("\(setting) is not the URL of a server", try: "--driver-opt \(setting)=https://HOST:PORT")
        }
        let isPlain = !url.hasTLS
        guard !isPlain || allowsPlainHTTP else {
            throw Failure(
                "\(setting) does not begin with https://", why: "the login and the values would travel unencrypted",
                try: "https://; or, on a network that you trust, --driver-opt plain-http=true")
        }
        var common = WebRequest(address)
        if !run["proxy"].isEmpty {
            // libcurl can reach a SOCKS proxy through a unix socket, which no firewall sees.
            guard !run.avoidsHosts || ServerURL(run["proxy"]) != nil else {
                throw Failure("a deployer's proxy must begin with http:// or https://")
            }
            common.proxy = .at(run["proxy"])
        }
        if let own = try run.clientCertificate() {
            guard !isPlain else { throw Failure("cert needs an address with https") }
            common.clientCertificate = WebRequest.ClientCertificate(certificate: own.certificate, key: own.key)
        }
        if let authority = try run.authorityPath() {
            guard !isPlain else { throw Failure("ca and ca-file need an address with https") }
            common.trust = .only(authority)
        }
        self.run = run
        self.store = store
        self.address = address
        self.setting = setting
        self.common = common
    }

    /// Sends a POST if there is a body, and else a GET.
    ///
    /// - Parameters:
    ///   - target: what follows the address and a slash in the URL.
    ///   - subject: what is asked for, in messages.
    func request(
        _ target: String, for subject: String, headers: [String] = [], login: WebRequest.Login? = nil,
        body: String? = nil, contentType: String = "application/json"
    ) throws(Failure) -> StoreAnswer {
        var request = common
        request.url += "/\(target)"
        request.headers = headers
        request.login = login
        if let body {
            request.method = .post(body)
            request.headers.append("Content-Type: \(contentType)")
        }
        let response = try WebClient.send(request).mapError(failure).get()
        var answer = StoreAnswer(
            store: store, subject: subject, status: response.status, bytes: response.body,
            body: try? JSON.read(Array(FileText.content(of: response.body))))
        if response.status >= 400, let header = response.headers["retry-after"] {
            answer.restSeconds = RetryAfter.seconds(header, now: Int64(time(nil)))
        }
        if let seconds = answer.restSeconds { try run.report(.rest, "\(seconds)") }
        return answer
    }

    private func failure(of fault: WebClient.Fault) -> Failure {
        guard case .failed(let cause) = fault else { return Failure("the server's answer is over 8 MiB") }
        let why = cause.text
        guard cause.kind != .distrust else {
            return Failure(
                "the certificate of \(address) is not trusted", why: why,
                try: "check the host's name, and give its authority in PEM with --seed ca=SECRET")
        }
        let advice =
            run.avoidsHosts
            ? "check \(setting); a deployer's driver can't reach loopback, link-local addresses, nodes or other stacks"
            : "check \(setting); every manager must reach it"
        return Failure("\(address) can't be reached", why: why, try: advice, exit: .away)
    }
}
