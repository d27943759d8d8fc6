import HTTP
import Text

/// Fetches a JSON document that an OpenID issuer publishes: another's for a login, or the cluster's own for a check.
enum PublicDocument {
    enum Fault: Error {
        /// The text is libcurl's, and safe to show.
        case unreachable(String)
        case distrusted(String)
        case status(Int)
        case tooLarge
        case notJSON
    }

    private static let mostBytes = 256 << 10

    /// Follows no redirect.
    ///
    /// - Parameter authority: the path of the only roots to trust; `nil`: the system's.
    static func fetch(_ address: String, trusting authority: String? = nil) throws(Failure) -> Result<JSON, Fault> {
        var request = WebRequest(address)
        request.mostSeconds = ClientProgram.connectSeconds
        request.mostBytes = mostBytes
        request.trust = authority.map { .only($0) } ?? .system
        // Only an address on loopback has no TLS. A proxy would reach its own host there, and could forge the keys.
        if ServerURL(address)?.hasTLS != true { request.proxy = .direct }
        return try WebClient.send(request).mapError(fault).flatMap { response in
            guard response.status == 200 else { return .failure(.status(response.status)) }
            let document = try? JSON.read(response.body, limits: JSONLimits(bytes: mostBytes))
            return document.map(Result.success) ?? .failure(.notJSON)
        }
    }

    private static func fault(of fault: WebClient.Fault) -> Fault {
        guard case .failed(let cause) = fault else { return .tooLarge }
        // libcurl quotes a proxy's URL that it can't use, with the password.
        let isOfProxy = cause.details.contains("Unsupported proxy")
        let why = isOfProxy ? "libcurl can't use the URL in conclaved's variable https_proxy" : cause.text
        return cause.kind == .distrust ? .distrusted(why) : .unreachable(why)
    }
}
