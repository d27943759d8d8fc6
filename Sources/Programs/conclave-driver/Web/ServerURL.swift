import CCurl

/// A URL that begins with `http://` or `https://`, as libcurl takes it apart.
struct ServerURL {
    let hasTLS: Bool
    /// An IPv6 address has its brackets.
    let host: String
    /// `nil`: the URL names none.
    let port: String?
    /// At least a slash.
    let path: String
    let hasLogin: Bool

    init?(_ text: String) {
        guard let handle = unsafe curl_url() else { return nil }
        defer { unsafe curl_url_cleanup(handle) }
        func part(_ which: CURLUPart) -> String? {
            var found: UnsafeMutablePointer<CChar>? = nil
            guard unsafe curl_url_get(handle, which, &found, 0) == CURLUE_OK else { return nil }
            defer { unsafe curl_free(found) }
            return unsafe found.map { unsafe String(cString: $0) }
        }
        guard unsafe curl_url_set(handle, CURLUPART_URL, text, 0) == CURLUE_OK, let scheme = part(CURLUPART_SCHEME),
            ["http", "https"].contains(scheme), text.hasPrefix("\(scheme)://"), let host = part(CURLUPART_HOST)
        else { return nil }
        hasTLS = scheme == "https"
        self.host = host
        port = part(CURLUPART_PORT)
        path = part(CURLUPART_PATH) ?? "/"
        hasLogin = part(CURLUPART_USER) != nil || part(CURLUPART_PASSWORD) != nil
    }

    /// The host as a resolver takes it.
    var bareHost: String { host.filter { !"[]".contains($0) } }
}
