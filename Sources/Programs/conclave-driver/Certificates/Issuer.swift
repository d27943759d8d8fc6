import DomainNames
import Text

/// One version of the certificate authority.
struct Issuer {
    let key: String
    /// The key's own certificate first, and the root last; they may be one.
    let chain: [String]

    /// The keys that every TLS client can verify with, as `openssl x509 -text` shows them.
    private static let commonKeys = [
        "Key Algorithm: rsaEncryption", "Key Algorithm: ED25519", "CURVE: P-256", "CURVE: P-384", "CURVE: P-521",
    ]

    /// The form in which the authority's secret holds it.
    var text: String { key + chain.joined() }
    var root: String { chain[chain.count - 1] }
    var end: Int64 { chain.map(OpenSSL.end).min() ?? 0 }

    /// Signs a service's certificate, and checks it as a client and a server would.
    ///
    /// - Parameter names: each with its type, such as `DNS:db`.
    /// - Returns: the certificate with its intermediates.
    func issue(for key: String, isRSA: Bool, as name: String, names: [String], until end: Int64, _ openssl: OpenSSL)
        throws(Failure) -> (chain: String, serial: String)
    {
        let extensions = [
            "basicConstraints=critical,CA:FALSE",
            "keyUsage=critical,digitalSignature" + (isRSA ? ",keyEncipherment" : ""),
            "extendedKeyUsage=serverAuth,clientAuth", "subjectAltName=" + names.joined(separator: ","),
        ]
        let (certificate, serial) = try openssl.certify(key, as: name, until: end, extensions: extensions, by: self)
        for purpose in ["sslserver", "sslclient"] {
            guard let objection = try objection(to: certificate, ["-purpose", purpose], openssl) else { continue }
            throw Failure(
                "the authority's chain does not allow a certificate for \(name)", why: objection,
                try: Self.isOfConstraints(objection)
                    ? "import an intermediate whose name constraints allow STACK_SERVICE, \(ServiceDomain.suffix), spiffe://CLUSTER_ID and any further names; it can exclude your other domains instead"
                    : "check the leader's clock; or import an intermediate for servers and clients")
        }
        return (certificate + chain.dropLast().joined(), serial)
    }

    /// Checks a certificate that this version has signed, as today's TLS clients would.
    ///
    /// - Throws: if the chain is too weak for OpenSSL's level 2, which Python and most distributions require.
    /// - Returns: why some clients would refuse the chain; `nil`: none is known to.
    func checkForClients(_ certificate: String, _ openssl: OpenSSL) throws(Failure) -> String? {
        if let objection = try objection(to: certificate, ["-auth_level", "2"], openssl) {
            throw Failure(
                "the chain is too weak for today's TLS clients", why: objection,
                try: "ask for a chain without SHA-1 signatures, whose RSA keys have at least 2048 bits")
        }
        if let objection = try objection(to: certificate, ["-x509_strict"], openssl) {
            return "strict clients, such as Python from 3.13 on, refuse this chain (\(objection))"
        }
        for link in chain {
            let text = try openssl.run("x509", "-noout", "-text", input: link, else: "a certificate can't be read")
            guard !Self.commonKeys.contains(where: { text.contains($0) }) else { continue }
            return
                "clients such as Go refuse this chain, since one of its keys is not RSA, P-256, P-384, P-521 or Ed25519"
        }
        return nil
    }

    /// Whether OpenSSL objects to a name that the chain's constraints do not allow.
    static func isOfConstraints(_ objection: String) -> Bool { objection.hasSuffix("subtree violation") }

    /// What `openssl verify` has against a certificate under this chain; `nil`: nothing.
    private func objection(to certificate: String, _ options: [String], _ openssl: OpenSSL) throws(Failure) -> String? {
        let files = [
            "-trusted", try openssl.file("root", root), "-untrusted", try openssl.file("chain", chain.joined()),
        ]
        return try openssl.verify(certificate, options + files)
    }
}

extension Issuer {
    init(text: String) throws(Failure) {
        let blocks = OpenSSL.blocks(in: text)
        guard blocks.count > 1 else { throw Failure("only the leader has the authority's key") }
        self.init(key: blocks[0], chain: Array(blocks.dropFirst()))
    }

    /// Reads the key and the certificates of an administrator's files, in any order and with any text between them.
    init(importing bytes: [UInt8], _ openssl: OpenSSL) throws(Failure) {
        // An editor's byte order mark, and the zeros of UTF-16.
        let text = String(decoding: bytes.filter { (1...127).contains($0) }, as: UTF8.self)
        guard !text.contains("ENCRYPTED") else {
            throw Failure("the key has a passphrase", try: "openssl pkey -in FILE | conclave authority … --key -")
        }
        guard text.contains("PRIVATE KEY-----"), text.contains("-----BEGIN CERTIFICATE-----") else {
            throw Failure(
                "the files do not hold a private key and a certificate in PEM",
                try: "convert them with openssl pkey and openssl x509")
        }
        let key = try openssl.run("pkey", input: text, else: "the key can't be read")
        let publicKey = try openssl.run("pkey", "-pubout", input: key, else: "the key can't be read")
        let all = try openssl.run(
            "crl2pkcs7", "-nocrl", "-certfile", try openssl.file("given", text), else: "the certificates can't be read")
        var facts: [(certificate: String, subject: String, issuer: String, text: String)] = []
        for block in OpenSSL.blocks(
            in: try openssl.run("pkcs7", "-print_certs", input: all, else: "the certificates can't be read")
        ).prefix(16) {
            let shown = try openssl.run(
                "x509", "-noout", "-subject_hash", "-issuer_hash", "-pubkey", "-ext", "basicConstraints", input: block,
                else: "a certificate can't be read")
            facts.append((block, shown.lines.first ?? "", shown.lines.dropFirst().first ?? "", shown))
        }
        guard var last = facts.first(where: { $0.text.contains(publicKey) }) else {
            throw Failure("the key does not belong to any of the certificates", try: "the intermediate's own key")
        }
        guard last.text.contains("CA:TRUE") else {
            throw Failure(
                "the certificate is not an authority's", why: "it lacks basicConstraints CA:TRUE",
                try: "ask for an intermediate")
        }
        var chain = [last.certificate]
        while last.subject != last.issuer {
            guard let next = facts.first(where: { $0.subject == last.issuer && !chain.contains($0.certificate) }) else {
                throw Failure(
                    "the chain does not end in a root",
                    try: "append the certificates above the intermediate to its file")
            }
            chain.append(next.certificate)
            last = next
        }
        self.init(key: key, chain: chain)
    }

    func checkNotExpired() throws(Failure) {
        guard end <= OpenSSL.now else { return }
        throw Failure(
            "the authority's chain expired on \(Moments.timestamp(end * 1_000_000_000))",
            try: "conclave authority rotate; for an intermediate, with a new one")
    }
}
