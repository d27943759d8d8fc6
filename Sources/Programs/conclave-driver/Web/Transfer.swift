import CCurl
import Glibc
import HTTP

/// One request's handle in libcurl, and what has arrived for it.
@safe final class Transfer {
    /// Whether the guard has kept libcurl from one of the addresses that it tried.
    private(set) var hasRefusedAddress = false
    private(set) var isTooLarge = false

    private let handle: UnsafeMutableRawPointer
    private var headers: UnsafeMutablePointer<curl_slist>? = nil
    private let details = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))
    private let mostBytes: Int
    /// Those of proxies and redirects too.
    private var heads: [UInt8] = []
    private var body: [UInt8] = []

    private static let mostHeadBytes = 1 << 20
    private static let mostRedirects = 50

    init(_ request: WebRequest) throws(Failure) {
        guard let handle = unsafe curl_easy_init() else { throw Failure("libcurl can't be started") }
        unsafe self.handle = handle
        mostBytes = request.mostBytes ?? ClientProgram.outputLimitBytes - 1
        unsafe details.initialize(to: 0)
        try setCallbacks()
        try setRoute(of: request)
        try setTLS(of: request)
        try setContent(of: request)
        try setLogin(request.login)
    }

    deinit {
        unsafe curl_easy_cleanup(handle)
        unsafe curl_slist_free_all(headers)
        unsafe details.deallocate()
    }

    /// - Returns: `nil` if the whole response has arrived.
    func perform() -> WebClient.Cause? {
        let code = unsafe curl_easy_perform(handle)
        guard code != CURLE_OK else { return nil }
        let text = unsafe String(cString: details.pointee == 0 ? curl_easy_strerror(code) : UnsafePointer(details))
        return WebClient.Cause(code: code, details: text.lines.first ?? "")
    }

    var response: WebResponse {
        var response = WebResponse(parsing: heads)
        response.body = body
        response.address = unsafe cc_peer_address(handle).map { unsafe String(cString: $0) } ?? ""
        return response
    }
}

// MARK: - Callbacks

extension Transfer {
    private func setCallbacks() throws(Failure) {
        let own = unsafe Unmanaged.passUnretained(self).toOpaque()
        for option in [CURLOPT_OPENSOCKETDATA, CURLOPT_HEADERDATA, CURLOPT_WRITEDATA] {
            try check(unsafe cc_set_pointer(handle, option, own))
        }
        try check(unsafe cc_set_pointer(handle, CURLOPT_ERRORBUFFER, details))
        let opener: curl_opensocket_callback = { own, _, address in unsafe Transfer.at(own).openSocket(to: address!) }
        let takeHead: curl_write_callback = { start, _, count, own in
            unsafe Transfer.at(own).takeHead(UnsafeRawBufferPointer(start: start, count: count))
        }
        let takeBody: curl_write_callback = { start, _, count, own in
            unsafe Transfer.at(own).takeBody(UnsafeRawBufferPointer(start: start, count: count))
        }
        try check(unsafe cc_set_opener(handle, opener))
        try check(unsafe cc_set_receiver(handle, CURLOPT_HEADERFUNCTION, takeHead))
        try check(unsafe cc_set_receiver(handle, CURLOPT_WRITEFUNCTION, takeBody))
    }

    private static func at(_ pointer: UnsafeMutableRawPointer?) -> Transfer {
        unsafe Unmanaged<Transfer>.fromOpaque(pointer!).takeUnretainedValue()
    }

    /// libcurl asks for a socket for each address that it is about to connect to: a server's, a proxy's or a redirect's.
    private func openSocket(to address: UnsafeMutablePointer<curl_sockaddr>) -> curl_socket_t {
        let wanted = unsafe address.pointee
        let bytes = unsafe [UInt8](UnsafeRawBufferPointer(start: cc_address_bytes(address), count: Int(wanted.addrlen)))
        guard LoopbackGuard.allows(socketAddress: bytes, of: wanted.family) else {
            hasRefusedAddress = true
            return CURL_SOCKET_BAD
        }
        return socket(wanted.family, wanted.socktype | Int32(SOCK_CLOEXEC.rawValue), wanted.protocol)
    }

    /// - Returns: the number of bytes taken. With none, libcurl ends the transfer.
    private func takeHead(_ bytes: UnsafeRawBufferPointer) -> Int {
        guard heads.count + bytes.count <= Self.mostHeadBytes else { return 0 }
        unsafe heads += bytes
        return bytes.count
    }

    private func takeBody(_ bytes: UnsafeRawBufferPointer) -> Int {
        isTooLarge = body.count + bytes.count > mostBytes
        guard !isTooLarge else { return 0 }
        unsafe body += bytes
        return bytes.count
    }
}

// MARK: - Options

extension Transfer {
    private func setRoute(of request: WebRequest) throws(Failure) {
        try set(CURLOPT_URL, request.url)
        try set(CURLOPT_PROTOCOLS, request.needsTLS ? cc_https : cc_http | cc_https)
        try set(CURLOPT_FOLLOWLOCATION, request.followsRedirects ? 1 : 0)
        try set(CURLOPT_MAXREDIRS, Self.mostRedirects)
        try set(CURLOPT_CONNECTTIMEOUT, ClientProgram.connectSeconds)
        try set(CURLOPT_TIMEOUT, request.mostSeconds ?? 2 * ClientProgram.connectSeconds)
        if request.asksAddress { try set(CURLOPT_IPRESOLVE, Int(CURL_IPRESOLVE_V4)) }
        switch request.proxy {
        case .usual: break
        case .direct: try set(CURLOPT_NOPROXY, "*")
        case .at(let url): try set(CURLOPT_PROXY, url)
        }
    }

    private func setTLS(of request: WebRequest) throws(Failure) {
        switch request.trust {
        case .system: break
        case .also(let path): try set(CURLOPT_CAINFO, path)
        case .only(let path):
            try set(CURLOPT_CAINFO, path)
            // A library that refuses this reads no folder of authorities anyway.
            _ = unsafe cc_set_text(handle, CURLOPT_CAPATH, nil)
        case .anyone:
            try set(CURLOPT_SSL_VERIFYPEER, 0)
            try set(CURLOPT_SSL_VERIFYHOST, 0)
        }
        guard let own = request.clientCertificate else { return }
        try set(CURLOPT_SSLCERT, own.certificate)
        try set(CURLOPT_SSLKEY, own.key)
        // Without one, OpenSSL would ask on the daemon's terminal for the passphrase of an encrypted key.
        try set(CURLOPT_KEYPASSWD, "")
    }

    private func setContent(of request: WebRequest) throws(Failure) {
        switch request.method {
        case .get: break
        case .head: try set(CURLOPT_NOBODY, 1)
        case .post(let text):
            try set(CURLOPT_POSTFIELDSIZE, text.utf8.count)
            try check(unsafe cc_set_text(handle, CURLOPT_COPYPOSTFIELDS, text))
        }
        // libcurl names no agent by itself, and some servers refuse a request without one.
        try set(CURLOPT_USERAGENT, "curl/\(WebClient.version)")
        for header in request.headers {
            guard let longer = unsafe curl_slist_append(headers, WebRequest.oneLine(header)) else {
                return try check(CURLE_OUT_OF_MEMORY)
            }
            unsafe headers = longer
        }
        try check(unsafe cc_set_pointer(handle, CURLOPT_HTTPHEADER, headers))
    }

    private func setLogin(_ login: WebRequest.Login?) throws(Failure) {
        switch login {
        case nil: break
        case .password(let user, let password):
            try set(CURLOPT_USERNAME, user)
            try set(CURLOPT_PASSWORD, password)
        case .bearer(let token):
            try set(CURLOPT_HTTPAUTH, cc_bearer)
            try set(CURLOPT_XOAUTH2_BEARER, token)
        case .aws(let keyID, let secretKey, let region, let service):
            try set(CURLOPT_AWS_SIGV4, "aws:amz:\(region):\(service)")
            try set(CURLOPT_USERNAME, keyID)
            try set(CURLOPT_PASSWORD, secretKey)
        }
    }

    private func set(_ option: CURLoption, _ text: String) throws(Failure) {
        try check(unsafe cc_set_text(handle, option, WebRequest.oneLine(text)))
    }

    private func set(_ option: CURLoption, _ number: Int) throws(Failure) {
        try check(unsafe cc_set_number(handle, option, number))
    }

    /// No request is sent without one of its options, since that may be the one that protects it.
    private func check(_ code: CURLcode) throws(Failure) {
        guard code != CURLE_OK else { return }
        throw Failure(
            "libcurl \(WebClient.version) can't make this request",
            why: unsafe String(cString: curl_easy_strerror(code)))
    }
}
