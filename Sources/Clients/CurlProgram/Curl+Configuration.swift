import HTTP

extension Curl {
    /// The request as a file of curl's options.
    package static func configuration(of request: WebRequest) -> String {
        var lines = [option("url", request.url), option("proto", request.needsTLS ? "=https" : "=http,https")]
        switch request.method {
        case .get: break
        case .head: lines.append("head")
        case .post(let body): lines.append("data-raw = \(quoted(body))")
        }
        lines += request.headers.map { option("header", $0) }
        switch request.proxy {
        case .usual: break
        case .direct: lines.append(option("noproxy", "*"))
        case .at(let url): lines.append(option("proxy", url))
        }
        if request.followsRedirects { lines.append("location") }
        if request.asksAddress { lines += ["ipv4", option("write-out", "%{remote_ip}")] }
        if let seconds = request.mostSeconds { lines.append(option("max-time", "\(seconds)")) }
        if let bytes = request.mostBytes { lines.append(option("max-filesize", "\(bytes)")) }
        return (lines + tlsOptions(of: request) + loginOptions(of: request)).map { $0 + "\n" }.joined()
    }

    private static func tlsOptions(of request: WebRequest) -> [String] {
        let trust: [String] =
            switch request.trust {
            case .system: []
            case .also(let path): [option("cacert", path)]
            case .only(let path): [option("cacert", path), option("capath", "/dev/null")]
            case .anyone: ["insecure"]
            }
        guard let own = request.clientCertificate else { return trust }
        // curl would take a port's colon for the start of a passphrase.
        let path = own.certificate.map { ":\\".contains($0) ? "\\\($0)" : "\($0)" }.joined()
        return trust + [option("cert", path), option("key", own.key)]
    }

    private static func loginOptions(of request: WebRequest) -> [String] {
        switch request.login {
        case nil: []
        case .password(let user, let password): [option("user", "\(user):\(password)")]
        case .bearer(let token): [option("oauth2-bearer", token)]
        case .aws(let keyID, let secretKey, let region, let service):
            [option("aws-sigv4", "aws:amz:\(region):\(service)"), option("user", "\(keyID):\(secretKey)")]
        }
    }

    private static func option(_ name: String, _ value: String) -> String {
        "\(name) = \(quoted(WebRequest.oneLine(value)))"
    }

    /// Nothing in the text can become an option itself.
    private static func quoted(_ text: String) -> String {
        let escapes: [Unicode.Scalar: String] = ["\"": #"\""#, "\\": #"\\"#, "\n": #"\n"#, "\r": #"\r"#]
        return "\"" + text.unicodeScalars.map { escapes[$0] ?? String($0) }.joined() + "\""
    }
}
