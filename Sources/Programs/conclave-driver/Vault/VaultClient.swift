import Bytes
import DriverContract
import Text

/// Requests to the HTTP API of Vault or OpenBao, through curl.
struct VaultClient {
    var token = ""
    private let program: ClientProgram
    private let address: String
    /// Lines of curl's configuration, which it reads from standard input.
    private var options: [(name: String, value: String)]

    init(_ run: DriverRun) throws(Failure) {
        program = try ClientProgram(of: run.driver)
        var address = run["address"]
        while address.hasSuffix("/") { address.removeLast() }
        guard ["https://", "http://"].contains(where: address.hasPrefix), !address.contains(where: "@?# ".contains)
        else {
            throw Failure("address is not the URL of a server", try: "--driver-opt address=https://HOST:8200")
        }
        self.address = address
        options = [
            ("connect-timeout", "\(ClientProgram.connectSeconds)"), ("max-time", "\(2 * ClientProgram.connectSeconds)"),
            ("write-out", "%{http_code}"), ("header", "X-Vault-Request: true"),
        ]
        if !run["namespace"].isEmpty { options.append(("header", "X-Vault-Namespace: \(run["namespace"])")) }
        if !run["proxy"].isEmpty { options.append(("proxy", run["proxy"])) }
        if let own = try run.clientCertificate() {
            guard address.hasPrefix("https") else { throw Failure("cert needs an address with https") }
            options += [("cert", own.certificate), ("key", own.key)]
        }
        if let authority = try run.authorityPath() {
            guard address.hasPrefix("https") else { throw Failure("ca and ca-file need an address with https") }
            // Without the second, curl would trust the system's authorities too.
            options += [("cacert", authority), ("capath", "/dev/null")]
        }
    }

    /// Sends a POST if there is a body, and else a GET. No redirect is followed: it would take the token elsewhere.
    func request(_ path: String, query: String = "", body: JSON? = nil) throws(Failure) -> VaultAnswer {
        let encoded = Percent.encoded(path) { Percent.isUnreserved($0) || $0 == UInt8(ascii: "/") }
        var options = options + [("url", "\(address)/v1/\(encoded)\(query)")]
        if !token.isEmpty { options.append(("header", "X-Vault-Token: \(token)")) }
        if let body { options += [("header", "Content-Type: application/json"), ("data-raw", body.text)] }
        let result = try program.runCurl(options)
        guard result.exitCode == 0, let status = Int(result.output.suffix(3)) else {
            let why = result.errors.lines.first ?? ""
            // curl's codes for a certificate that fails, and for an unreadable authority.
            guard ![60, 77].contains(result.exitCode) else {
                throw Failure(
                    "the certificate of \(address) is not trusted", why: why,
                    try: "check the host's name, and give its authority in PEM with --seed ca=SECRET")
            }
            throw Failure(
                "\(address) can't be reached", why: why, try: "check address; every manager must reach it", exit: .away)
        }
        return VaultAnswer(path: path, status: status, body: try? JSON.read(Array(result.output.utf8.dropLast(3))))
    }
}
