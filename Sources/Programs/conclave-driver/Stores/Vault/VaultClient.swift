import Bytes
import Text

/// Requests to the HTTP API of Vault or OpenBao.
struct VaultClient {
    var token = ""
    private let client: StoreClient
    private let namespace: String

    init(_ run: DriverRun) throws(Failure) {
        client = try StoreClient(run, of: .vault, at: run["address"], allowsPlainHTTP: true)
        namespace = run["namespace"]
    }

    /// Sends a POST if there is a body, and else a GET.
    func request(_ path: String, query: String = "", body: JSON? = nil) throws(Failure) -> StoreAnswer {
        let encoded = Percent.encoded(path) { Percent.isUnreserved($0) || $0 == UInt8(ascii: "/") }
        var headers = ["X-Vault-Request: true"]
        if !namespace.isEmpty { headers.append("X-Vault-Namespace: \(namespace)") }
        if !token.isEmpty { headers.append("X-Vault-Token: \(token)") }
        return try client.request("v1/\(encoded)\(query)", for: path, headers: headers, body: body?.text)
    }
}
