import Bytes

/// A request to a server outside the cluster, by HTTP or HTTPS.
///
/// `conclave-driver` sends it with libcurl. The programs that link no TLS give it to the program curl.
package struct WebRequest: Equatable, Sendable {
    package enum Method: Equatable, Sendable {
        case get, head
        /// Without a header that says otherwise, the body is a form.
        case post(String)
    }

    /// It does not follow a redirect to another server.
    package enum Login: Equatable, Sendable {
        case password(user: String, String)
        case bearer(String)
        /// A key that signs the request with AWS's Signature Version 4.
        case aws(keyID: String, secretKey: String, region: String, service: String)
    }

    package enum Proxy: Equatable, Sendable {
        /// The one that the process's variables name, if any.
        case usual
        case direct
        case at(String)
    }

    /// Who may vouch for the server's certificate.
    package enum Trust: Equatable, Sendable {
        case system
        /// The authorities in this file, and those in the system's folder.
        case also(String)
        /// The authorities in this file.
        case only(String)
        /// The certificate is not verified.
        case anyone
    }

    /// The paths of two files in PEM.
    package struct ClientCertificate: Equatable, Sendable {
        package let certificate: String
        package let key: String

        package init(certificate: String, key: String) {
            self.certificate = certificate
            self.key = key
        }
    }

    package var url: String
    package var method: Method
    /// Each as `Name: value`.
    package var headers: [String]
    package var login: Login?
    package var proxy = Proxy.usual
    package var trust = Trust.system
    package var clientCertificate: ClientCertificate?
    /// It also holds for the target of a redirect.
    package var needsTLS = false
    package var followsRedirects = false
    /// Whether to connect by IPv4, and to fill in the response's `address`. Only for `head`.
    package var asksAddress = false
    /// For the whole request; `nil`: the sender's own limit.
    package var mostSeconds: Int?
    /// For the response's body; `nil`: the sender's own limit.
    package var mostBytes: Int?

    package init(_ url: String, method: Method = .get, headers: [String] = []) {
        self.url = url
        self.method = method
        self.headers = headers
    }

    /// The fields as the body of a form, or as a query.
    package static func form(_ fields: [(name: String, value: String)]) -> String {
        fields.map { "\($0.name)=\(Percent.encoded($0.value))" }.joined(separator: "&")
    }

    package mutating func addQuery(_ query: String) { url += (url.contains("?") ? "&" : "?") + query }

    /// A server chooses some of a request's texts, such as a token. A line end in one would begin another header.
    package static func oneLine(_ text: String) -> String {
        String(text.unicodeScalars.filter { $0.value >= 0x20 || $0 == "\t" })
    }
}
