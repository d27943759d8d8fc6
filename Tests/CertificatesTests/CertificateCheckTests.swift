import Bytes
import Certificates
import Testing

@Suite struct CertificateCheckTests {
    private typealias File = CertificateCheck.File

    /// `OLD > NEW` is a change, `> NEW` one whose old content is not known, and anything else stays as it is.
    private func file(_ name: String, _ story: String, _ scope: CertificateCheck.Scope = .own) -> File {
        let parts = story.split(separator: ">", omittingEmptySubsequences: false)
        let contents = parts.map { KeyMaterial(Samples.value(String($0))) }
        guard parts.count == 2 else { return File(name: name, scope: scope, keeping: contents[0]) }
        return File(name: name, scope: scope, changingFrom: parts[0].isEmpty ? nil : contents[0], to: contents[1])
    }

    private func reason(_ files: File..., after seconds: Int64 = 0) -> String? {
        CertificateCheck(files).refusal(at: Samples.now + seconds * 1_000_000_000)?.reason
    }

    @Test(arguments: [
        ("next.crt root.crt", "next.key"), ("root.crt rsa.crt", "rsa.key"), ("rsa.crt", "rsa.pkcs1"),
        ("ed.crt", "ed.key"),
        ("site.der", "site.keyder"), ("chain.p7", "site.sec1"), ("site.crt", "site.compressed"),
        ("site.crt", "site.mended"), ("plain.crt", "plain.key"),
    ])
    func `a pair passes in each form, and fails with another key`(certificate: String, key: String) {
        #expect(reason(file("c", "v1.crt > \(certificate)"), file("k", "v1.key > \(key)")) == nil)
        #expect(reason(file("c", "garbage > \(certificate)"), file("k", "garbage > \(key)")) == nil)
        let mismatch = "the certificate in c does not match the private key in k"
        #expect(reason(file("c", "v1.crt > \(certificate)"), file("k", "v1.key > other.key")) == mismatch)
        #expect(reason(file("c", "> \(certificate)"), file("k", "> other.key")) == mismatch)
        #expect(reason(file("c", "v1.crt > v1.crt"), file("k", "v1.key > \(key)")) == mismatch)
    }

    @Test func `a value that is cut anywhere inside a block is refused`() {
        let (whole, first) = (Samples.value("site.crt middle.crt"), Samples.value("site.crt").count)
        for count in 0..<whole.count - 1 where count != first && count != first - 1 {
            let cut = File(name: "c", scope: .own, changingFrom: nil, to: KeyMaterial(whole.slice(0..<count)))
            #expect(reason(cut) != nil, "\(count) bytes")
        }
        let headless = File(name: "c", scope: .own, changingFrom: nil, to: KeyMaterial(whole.slice(9..<whole.count)))
        #expect(reason(headless) == "c has a PEM block (number 1) that is cut short")
    }

    @Test(arguments: ["site.der", "site.keyder", "chain.p7der"])
    func `DER with any flipped bit is checked without a trap, and refused if it is cut`(name: String) {
        let whole = Samples.value(name).array
        func evaluate(_ bytes: [UInt8]) -> String? {
            reason(File(name: "f", scope: .own, changingFrom: nil, to: KeyMaterial(Bytes(bytes))))
        }
        for offset in whole.indices {
            #expect(evaluate(Array(whole[..<offset])) != nil, "\(offset) bytes")
            for bit in 0..<8 {
                var flipped = whole
                flipped[offset] ^= 1 << bit
                _ = evaluate(flipped)
            }
        }
    }

    @Test(arguments: [
        ("garbage", "holds no certificate"), ("site.csr", "it is a certificate signing request"),
        ("site.der garbage", "cut short"),
        ("site.encrypted", "openssl pkey"), ("rsa.encrypted", "openssl pkey"), ("site.pointless", "openssl ec"),
        ("ed448.key", "not RSA, EC or Ed25519"), ("site.crt next.key", "in the same file"),
        ("site.crt middle.crt middle.key", "in the same file"), ("site.p12", "openssl pkcs12"),
        ("site.utf16", "UTF-16"), ("site.base64", "base64 -d"),
    ])
    func `a file is refused with its cause`(content: String, cause: String) {
        #expect(reason(file("f", "> \(content)"))?.contains(cause) == true)
    }

    @Test func `a certificate must be valid now, by a clock that may lag a minute`() {
        let chain = file("c", "> site.crt middle.crt")
        #expect(reason(chain, after: -20) == nil && reason(chain, after: 199 * 86_400) == nil)
        #expect(reason(chain, after: -600)?.hasPrefix("c has a certificate that is not valid before 20") == true)
        #expect(reason(chain, after: 200 * 86_400)?.hasPrefix("c has a certificate that expired at 20") == true)
        #expect(reason(file("c", "> other.crt root.crt"), after: 200 * 86_400) == nil)
    }

    @Test func `one half of a pair can't change alone, whichever has the check`() {
        for (one, other) in [(.own, .none), (.none, .own)] as [(CertificateCheck.Scope, CertificateCheck.Scope)] {
            for key in ["next.key", "garbage", "site.crt", "site.encrypted"] {
                #expect(reason(file("c", "site.crt", one), file("k", "site.key > \(key)", other)) != nil, "\(key)")
            }
            for certificate in ["next.crt", "garbage", "site.key", "root.crt"] {
                #expect(reason(file("c", "site.crt > \(certificate)", one), file("k", "site.key", other)) != nil)
            }
            #expect(reason(file("c", "site.crt", one), file("k", "> next.key", other)) != nil)
            #expect(reason(file("c", "site.crt > renewed.crt", one), file("k", "site.key", other)) == nil)
        }
        #expect(
            reason(file("c", "site.crt > next.crt"), file("k", "site.encrypted", .none))?.hasPrefix("k has an") == true)
    }

    @Test func `what is unrelated passes, also beside files that are wrong already`() {
        let (ended, stray) = (file("c", "other.crt"), file("k", "next.key"))
        #expect(reason(ended, stray, file("password", "one > two", .inherited), after: 200 * 86_400) == nil)
        #expect(reason(file("ca", "root.crt > other.crt root.crt"), file("signing", "ed.key > rsa.key")) == nil)
        #expect(reason(file("pinned", "site.crt"), file("signing", "ed.key > rsa.key")) == nil)
        #expect(reason(file("c", "site.crt > next.crt", .none), file("k", "site.key", .none), ended) == nil)
    }

    @Test func `a service's check examines only files that have or had PEM`() {
        #expect(reason(file("conf", "a > b", .inherited)) == nil)
        let mention = KeyMaterial(Bytes(utf8: "# -----BEGIN CERTIFICATE-----\n# ...\n# -----END CERTIFICATE-----\n"))
        #expect(reason(File(name: "conf", scope: .inherited, changingFrom: nil, to: mention)) == nil)
        #expect(reason(file("public", "site.public > site.public", .inherited)) == nil)
        for content in ["garbage", "site.csr"] {
            #expect(reason(file("c", "site.crt > \(content)", .inherited)) != nil)
        }
    }

    @Test func `swapped files are refused, and may be swapped back`() {
        let swapped = reason(file("tls.crt", "site.crt > next.key"), file("tls.key", "site.key > next.crt"))
        #expect(swapped == "tls.crt holds a private key, but no certificate")
        #expect(reason(file("tls.crt", "next.key > next.crt"), file("tls.key", "next.crt > next.key")) == nil)
    }

    @Test func `after a start, names tell a service's check which files must be certificates and keys`() {
        func started(_ files: (String, String)...) -> String? {
            CertificateCheck(files.map { file($0, $1, .inherited) }).refusal(at: Samples.now)?.reason
        }
        #expect(started(("site.crt", "> garbage"), ("site.key", "> garbage"))?.hasPrefix("site.crt holds no") == true)
        #expect(started(("tls_cert", "> garbage"), ("tls_key", "site.key"))?.hasPrefix("tls_cert holds no") == true)
        #expect(started(("tls_cert", "site.crt"), ("tls_key", "> garbage"))?.hasPrefix("tls_key holds no") == true)
        #expect(started(("db_cert", "site.crt"), ("db_password", "> word"), ("api_key", "> word")) == nil)
        #expect(started(("jwt_key", "ed.key"), ("store_cert", "> site.p12")) == nil)
    }

    @Test func `only the changed files of a broken pair are blamed`() {
        let files = [file("password", "a > b", .inherited), file("c", "site.crt"), file("k", "site.key > next.key")]
        #expect(CertificateCheck(files).refusal(at: Samples.now)?.culprits == [2])
    }
}
