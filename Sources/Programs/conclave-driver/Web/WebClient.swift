import CCurl
import HTTP

/// Sends a request with libcurl. Every request of the driver passes through here, and so through the `LoopbackGuard`.
enum WebClient {
    enum Fault: Error {
        /// The body is longer than the request allows.
        case tooLarge(status: Int)
        case failed(Cause)
    }

    /// Why libcurl has got no complete response.
    struct Cause {
        enum Kind { case malformedURL, unknownProxy, unknownHost, noConnection, timeout, distrust, other }

        let code: CURLcode
        /// It may name the host, or quote the URL of a proxy.
        let details: String

        /// In the words of the program curl, which people search for, and which `TagLookup` knows.
        var text: String { "curl: (\(code.rawValue)) \(details)" }
        /// It says nothing about the request.
        var summary: String { unsafe String(cString: curl_easy_strerror(code)) }

        var kind: Kind {
            switch code {
            case CURLE_URL_MALFORMAT: .malformedURL
            case CURLE_COULDNT_RESOLVE_PROXY: .unknownProxy
            case CURLE_COULDNT_RESOLVE_HOST: .unknownHost
            case CURLE_COULDNT_CONNECT: .noConnection
            case CURLE_OPERATION_TIMEDOUT: .timeout
            case CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CACERT_BADFILE: .distrust
            default: .other
            }
        }
    }

    /// That of the host's library, such as 7.88.1.
    static var version: String { unsafe String(cString: cc_version()) }

    /// - Throws: if the guard refuses the server's address, or the host's libcurl lacks something that the request needs.
    static func send(_ request: WebRequest) throws(Failure) -> Result<WebResponse, Fault> {
        // A proxy resolves the server's name itself, and may run on the leader's host.
        if case .at = request.proxy { try LoopbackGuard.checkHost(ServerURL(request.url)?.bareHost ?? "") }
        let transfer = try Transfer(request)
        let cause = transfer.perform()
        guard let cause else { return .success(transfer.response) }
        if cause.kind == .noConnection, transfer.hasRefusedAddress { throw LoopbackGuard.refusal }
        return .failure(transfer.isTooLarge ? .tooLarge(status: transfer.response.status) : .failed(cause))
    }
}
