import DriverContract
import Glibc
import Text
import WebTokens

/// Checks that an OIDC token is signed by its issuer: libcurl fetches the keys, and OpenSSL verifies.
struct TokenVerification {
    private let issuer = DriverRun.variable(TokenContract.issuer)

    /// - Returns: the claims of the token on standard input.
    func verifyInput() throws(Failure) -> String {
        guard !issuer.isEmpty else {
            throw Failure("only the leader verifies a token", try: "conclave login --oidc USER")
        }
        let text = try Files.readBytes(from: STDIN_FILENO)
        let token: SignedToken
        do { token = try SignedToken(text) } catch { throw refusal(error.why) }
        guard token.issuer == issuer else {
            throw refusal(
                "its claim iss is \(String(token.issuer.prefix(80)).doubleQuoted), and must be \(issuer)")
        }
        var key = IssuerKey(token.keyID, in: knownKeys)
        if key == nil, !DriverRun.variable(TokenContract.mayFetch).isEmpty {
            key = IssuerKey(token.keyID, in: try fetchKeys())
        }
        guard let key else {
            // The leader limits how often the keys are fetched.
            throw refusal(
                "it is signed with a key that \(issuer) does not list; if that key is new, try again in a minute")
        }
        let paths = ["key", "signature", "signed"].map(DriverRun.temporaryPath)
        for (path, bytes) in zip(paths, [key.der, token.signature, token.signed]) {
            try Files.writeBytes(bytes, at: path)
        }
        let result = try ClientProgram(.openssl).runClient([
            "dgst", "-sha256", "-keyform", "DER", "-verify", paths[0], "-signature", paths[1], paths[2],
        ])
        guard result.exitCode == 0 else { throw refusal("its signature is not that of \(issuer)") }
        return token.claimLines
    }

    private func refusal(_ why: String) -> Failure { Failure(why, exit: .refused) }

    private var knownKeys: JSON {
        let path = "\(DriverRun.variable("CONCLAVE_VALUES"))/\(TokenContract.keys)"
        return (try? Files.readBytes(at: path)).flatMap { try? JSON.read($0) } ?? .null
    }

    private func fetchKeys() throws(Failure) -> JSON {
        let document = try fetch(IssuerSettings.address(of: issuer))
        guard let address = IssuerSettings(document, of: issuer)?.keysAddress else {
            throw Failure("\(issuer) does not publish its name and keys as an OIDC issuer must")
        }
        let keys = try fetch(address)
        try Files.writeText(keys.text, at: "\(DriverRun.variable("CONCLAVE_OUTPUT"))/\(TokenContract.keys)")
        return keys
    }

    private func fetch(_ address: String) throws(Failure) -> JSON {
        let why: String
        switch try PublicDocument.fetch(address) {
        case .success(let document): return document
        case .failure(.notJSON): throw Failure("\(address) did not return JSON")
        case .failure(.unreachable(let text)), .failure(.distrusted(let text)): why = text
        case .failure(.status(let status)): why = "status \(status)"
        case .failure(.tooLarge): why = "it is too large"
        }
        throw Failure(
            "the leader can't fetch \(address)", why: why,
            try:
                "let the managers reach that address, and trust its certificate; behind a proxy, give conclaved the variable https_proxy"
        )
    }
}
