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
    private static let restAfterFailure = Backoff<Int64>(from: 900, upTo: 43_200)
    private static let restAfterSuccess: Int64 = 36 * 3600

    private let run: DriverRun

    init(_ run: DriverRun) { self.run = run }

    func obtain() throws(Failure) -> [UInt8] {
        try run.checkFields(offered: ["certificate"], needed: "certificate")
        let lego = try Lego(run)
        let names = try checkSettings()
        if let cause = try lego.orderCertificate(for: names, accountKey: accountKey()) {
            throw try failure(cause, hasReachedAuthority: lego.hasAccount || cause.contains("acme: error"))
        }
        let chain = try lego.readResult(".crt")
        let end = OpenSSL.end(of: chain)
        let now = OpenSSL.now
        try run.writeFields(["certificate": chain])
        try run.report(.rest, "\(max(0, min(Self.restAfterSuccess, (end - now) / 4)))")
        return Array(try lego.readResult(".key").utf8)
    }

    /// Returns the names.
    private func checkSettings() throws(Failure) -> [String] {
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
        guard ServerURL(run["server"])?.hasTLS == true else {
            throw Failure("server does not begin with https://, or is not a URL")
        }
        guard run["provider"] != "manual" else {
            throw Failure("the provider manual needs a person", try: "lego dnshelp lists others")
        }
        return names
    }

    /// The seed as a key in PEM.
    private func accountKey() throws(Failure) -> String {
        let openssl = try OpenSSL()
        let given = String(decoding: try Files.readBytes(at: run["account"]), as: UTF8.self)
        let advice = "conclave secret create --generate hex:32 NAME, and --seed account=NAME"
        var words = (path: run["account"], form: "PEM")
        if let number = given.lines.first.flatMap({ Hex.bytes($0) }), number.count == 32 {
            // The number as the private key of P-256, in the form of RFC 5915.
            let curve: [UInt8] = [0xa0, 0x0a, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07]
            words = (DriverRun.temporaryPath("account"), "DER")
            try Files.writeBytes([0x30, 0x31, 0x02, 0x01, 0x01, 0x04, 0x20] + number + curve, at: words.path)
        }
        return try openssl.run(
            "pkey", "-traditional", "-passin", "pass:", "-inform", words.form, "-in", words.path,
            else: "the seed account is neither 64 hexadecimal digits nor a key in PEM", try: advice)
    }

    /// Quotes the start of lego's last error, which may be followed by a server's whole page.
    /// If the authority was reached, the leader is asked to wait before it retries.
    private func failure(_ cause: String, hasReachedAuthority: Bool) throws(Failure) -> Failure {
        guard !cause.contains("unrecognized DNS provider") else {
            return Failure(
                "the installed lego has no provider \(run.quotable("provider") ?? "of that name")",
                why: "Debian's build lacks some that its help lists",
                try: "check the spelling, or put an official build of lego 4 or 5 into /usr/local/bin on every manager")
        }
        if hasReachedAuthority {
            let failures = Int(DriverRun.variable("CONCLAVE_FAILURES")) ?? 0
            try run.report(.rest, "\(Self.restAfterFailure.doubled(times: failures).pause)")
        }
        return Failure("lego got no certificate", why: String(cause.prefix(400)))
    }
}
