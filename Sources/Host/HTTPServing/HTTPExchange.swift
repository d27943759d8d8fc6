/// One request that an `HTTPServer` has received, and the way to answer it.
package final class HTTPExchange {
    struct Response {
        var status: UInt32
        var headers: [(String, String)]
        var body: [UInt8]
    }

    package let method: String
    /// Without the query, and no longer percent-encoded.
    package let path: String
    package internal(set) var body: [UInt8] = []
    /// Names are in lowercase.
    var headers: [(name: String, value: String)] = []
    var arguments: [(name: String, value: String)] = []
    private(set) var response: Response?
    /// Set while the connection waits for a late response.
    var resume: (() -> Void)?

    init(method: String, path: String) {
        self.method = method
        self.path = path
    }

    /// The first header of that name, in any case.
    package func header(_ name: String) -> String? { headers.first { $0.name == name.lowercased() }?.value }

    /// The first argument of that name in the query.
    package func argument(_ name: String) -> String? { arguments.first { $0.name == name }?.value }

    /// Answers, at once or in a later turn of the loop. Only the first call counts.
    package func respond(_ status: UInt32, headers: [(String, String)], body: [UInt8]) {
        guard response == nil else { return }
        response = Response(status: status, headers: headers, body: body)
        resume?()
        resume = nil
    }
}
