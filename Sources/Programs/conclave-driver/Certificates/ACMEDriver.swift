import Bytes
import DriverContract

/// Orders a certificate from a public authority, with lego and the challenge DNS-01.
///
/// An account is identified by its key. The key is a seed, so every run on every leader finds the same account, also
/// after a failure.
struct ACMEDriver: Driver {
    static let values = [
        """
        The secret's value is the private key. The field certificate is required, and holds the \
        certificate with its chain. The names are validated with the challenge DNS-01.
        """
    ]
    static let settings =
        [
            Setting("names", "the host names, separated by commas; *.example.com is allowed"),
            Setting("provider", "lego's code for the DNS provider").explained(
                """
                "lego dnshelp" lists the codes. Options and seeds with uppercase names become the provider's \
                environment variables. Give each credential as a seed.
                """),
            Setting("email", "the account's contact address"),
            Setting("accept-terms", "true, if you accept the authority's terms of service", .choice(["true"])),
            Setting("account", "the account's key: a secret created with --generate hex:32, or a key in PEM", .file),
            Setting(
                "server", "the URL of the authority's ACME directory",
                defaultValue: "https://acme-v02.api.letsencrypt.org/directory"),
            Setting("resolvers", "the DNS servers to query, as HOST:PORT,…", defaultValue: ""),
            .boolean("await-propagation", "whether to wait until all of the zone's name servers have the record"),
            OpenSSL.keyType,
        ] + Setting.authority
    static let takesVariables = true

    /// Let's Encrypt allows five failed validations of a name in an hour, and five certificates for the same names in a
    /// week.
    private static let restAfterFailure: ClosedRange<Int64> = 900...43_200
    private static let restAfterSuccess: Int64 = 36 * 3600

    private let run: DriverRun
    private let folder = DriverRun.temporaryPath("lego")

    init(_ run: DriverRun) { self.run = run }

    func obtain() throws(Failure) -> String {
        try run.checkFields(offered: ["certificate"], needed: "certificate")
        let (lego, words) = (try ClientProgram(of: run.driver), try arguments())
        try storeAccountKey()
        let trusted = try run.authorityPath().map { ["LEGO_CA_CERTIFICATES=\($0)"] } ?? []
        let result = try lego.runClient(words, variables: run.variables + trusted)
        guard result.exitCode == 0 else { throw try failure(in: result.output + result.errors) }
        func read(_ ending: String) throws(Failure) -> String {
            let name = try Files.names(in: "\(folder)/certificates").first {
                $0.hasSuffix(ending) && !$0.hasSuffix(".issuer.crt")
            }
            let text = String(
                decoding: try Files.readBytes(at: "\(folder)/certificates/\(name ?? ending)"), as: UTF8.self)
            return OpenSSL.blocks(in: text).joined()
        }
        let chain = try read(".crt")
        let (end, now) = (OpenSSL.end(of: chain), OpenSSL.now)
        try run.writeFields(["certificate": chain])
        try run.report(.rest, "\(max(0, min(Self.restAfterSuccess, (end - now) / 4)))")
        return try read(".key")
    }

    private func arguments() throws(Failure) -> [String] {
        let names = CertificateContract.names(in: run["names"])
        if let wrong = (names.isEmpty ? [""] : names).first(where: {
            !CertificateContract.isHostName($0) || !$0.contains(".") || $0.contains("_")
        }) {
            throw Failure(
                "\(wrong.doubleQuoted) is not a public host name",
                try: "a name such as www.example.com or *.example.com; for letters outside ASCII, the form with xn--"
            )
        }
        guard run["email"].contains("@"), !run["email"].contains("/") else { throw Failure("email is not an address") }
        guard run["server"].hasPrefix("https://") else { throw Failure("server does not begin with https://") }
        guard run["provider"] != "manual" else {
            throw Failure("the provider manual needs a person", try: "lego dnshelp lists others")
        }
        let options = [
            "path=\(folder)", "server=\(run["server"])", "email=\(run["email"])", "accept-tos",
            "dns=\(run["provider"])",
            "key-type=\(run["key-type"] == "rsa" ? "rsa2048" : "ec256")",
        ]
        let lists =
            names.map { "domains=\($0)" }
            + CertificateContract.names(in: run["resolvers"]).map { "dns.resolvers=\($0)" }
        return (options + lists + (run.isOn("await-propagation") ? [] : ["dns.disable-cp"])).map { "--\($0)" } + ["run"]
    }

    /// Puts the key where lego looks for it.
    private func storeAccountKey() throws(Failure) {
        let (openssl, given) = (try OpenSSL(), String(decoding: try Files.readBytes(at: run["account"]), as: UTF8.self))
        let advice = "conclave secret create --generate hex:32 NAME, and --seed account=NAME"
        var words = (path: run["account"], form: "PEM")
        if let number = given.lines.first.flatMap({ Hex.bytes($0) }), number.count == 32 {
            // The number as the private key of P-256, in the form of RFC 5915.
            let curve: [UInt8] = [0xa0, 0x0a, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07]
            words = (DriverRun.temporaryPath("account"), "DER")
            try Files.writeBytes([0x30, 0x31, 0x02, 0x01, 0x01, 0x04, 0x20] + number + curve, at: words.path)
        }
        let key = try openssl.run(
            "pkey", "-traditional", "-passin", "pass:", "-inform", words.form, "-in", words.path,
            else: "the seed account is neither 64 hexadecimal digits nor a key in PEM", try: advice)
        let host = run["server"].dropFirst("https://".count).prefix { $0 != "/" }.replacing(":", with: "_")
        var path = folder
        for part in ["", "/accounts", "/\(host)", "/\(run["email"])", "/keys"] {
            path += part
            try Files.makeFolder(path)
        }
        try Files.writeText(key, at: "\(path)/\(run["email"]).key")
    }

    /// Quotes the start of lego's last error, which may be followed by a server's whole page.
    /// If the authority was contacted, the leader is asked to wait before it retries.
    private func failure(in log: String) throws(Failure) -> Failure {
        guard !log.contains("unrecognized DNS provider") else {
            return Failure(
                "the installed lego has no provider \(run.quotable("provider") ?? "of that name")",
                why: "Debian's build lacks some that its help lists",
                try: "check the spelling, or put an official build of lego into /usr/local/bin on every manager")
        }
        if log.contains("acme: Registering account") {
            let failures = min(Int64(DriverRun.variable("CONCLAVE_FAILURES")) ?? 0, 10)
            try run.report(
                .rest, "\(min(Self.restAfterFailure.lowerBound << failures, Self.restAfterFailure.upperBound))")
        }
        let isEntry = { (line: Substring) in line.prefix(4).allSatisfy(\.isNumber) && line.dropFirst(4).hasPrefix("/") }
        let lines = log.split(whereSeparator: \.isNewline)
        let start = lines.lastIndex { isEntry($0) && !$0.contains("[INFO]") } ?? max(0, lines.count - 1)
        let words = String(lines[start...].joined(separator: " ").drop { $0.isNumber || "/: ".contains($0) })
            .replacing("Could not obtain certificates:", with: "")
            .replacing("error: one or more domains had a problem:", with: "")
        let why = words.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return Failure("lego got no certificate", why: String(why.prefix(400)))
    }
}
