import Bytes
import Cryptography
import Text
import WebTokens

/// Creates a key that signs identity tokens, and tells the leader which keys the issuer's web server lists.
struct IssuerDriver: Driver {
    static let values = [
        """
        "conclave issuer" sets this driver up for you. The secret's value is an RSA key. A check reads the public \
        documents, follows no redirect, and does not get the key.
        """
    ]
    static let settings = [Setting("url", "the URL below which the public documents are published")] + Setting.authority

    /// OpenSSL's default, 65537.
    private static let exponent: [UInt8] = [1, 0, 1]

    private let run: DriverRun

    init(_ run: DriverRun) { self.run = run }

    func obtain() throws(Failure) -> [UInt8] {
        try run.checkFields(offered: [])
        let openssl = try OpenSSL()
        let key = try openssl.makeKey("rsa", rsaBits: 3072)
        let line = try openssl.run("rsa", "-noout", "-modulus", input: key, else: "the new key can't be read")
        let digits = (line.lines.first ?? "").trimmingPrefix("Modulus=").lowercased()
        guard let publicKey = Hex.bytes(digits).flatMap({ IssuerKey(modulus: $0, exponent: Self.exponent) }) else {
            throw Failure("openssl did not print the new key's modulus")
        }
        let id = publicKey.thumbprint(sha256: ForeignHashes.sha256)
        try run.report(.roots, publicKey.member(id: id).text)
        try run.report(.handle, id)
        return Array(key.utf8)
    }

    /// Succeeds whichever keys are listed: only the leader knows which should be.
    func check() throws(Failure) {
        let keys = try IssuerSite(run).fetchKeys()
        try run.report(.handles, keys.map { ListedKey($0, sha256: ForeignHashes.sha256).line + "\n" }.joined())
    }
}
