import Bytes
import Certificates
import Foundation
import Testing

@Suite struct CertificateEndTests {
    private func days(_ names: String) -> Int64? { Samples.days(until: CertificateEnd.find(in: Samples.value(names))) }

    @Test(arguments: [
        ("root.crt site.crt", 300), ("site.crt root.crt", 300), ("root.crt middle.crt site.crt", 200),
        ("site.crt middle.crt old-root.crt", 10), ("site.crt middle.crt old-root.crt root.crt", 200),
        ("other.crt site.crt", 300), ("site.crt next.crt", 100), ("root.crt v1.crt other.crt", 50),
        ("root.crt plain.crt plain.key", 30), ("other.crt plain.crt plain.key", 30),
        ("next.crt root-by-other.crt other-by-root.crt", 40), ("root.crt named.crt", 15),
    ])
    func `an identity ends with the earliest certificate that it depends on`(names: String, expected: Int64) {
        #expect(days(names) == expected)
    }

    @Test(arguments: [
        ("other.crt root.crt plain.crt", 3650), ("root.crt middle.crt", 200), ("old-root.crt root.crt", 3650),
        ("root-by-other.crt other-by-root.crt", 40), ("named-root.crt root.crt", 3650),
    ])
    func `a bundle of authorities ends with its latest chain`(names: String, expected: Int64) {
        #expect(days(names) == expected)
    }

    @Test(arguments: [("site.crt middle.crt", 170), ("root.crt plain.crt plain.key", 20), ("root.crt named.crt", 10)])
    func `the warning begins thirty days before the end, or for the last third of a certificate's life`(
        names: String, expected: Int64
    ) {
        #expect(Samples.days(until: CertificateEnd.findWarning(in: Samples.value(names))) == expected)
    }

    @Test(arguments: ["site.der", "site.trusted", "chain.p7", "chain.p7der", "site.cms", "site.key site.csr site.crt"])
    func `each encoding is read`(names: String) { #expect(days(names) == 300) }

    @Test func `line ends, indentation, other text and escapes do not matter`() {
        let chain = Samples.text("root.crt site.crt")
        let texts = [
            chain.replacing("\n", with: "\r\n"), "\u{feff}" + chain, chain.replacing("\n", with: "\n    "),
            chain.replacing("-----BEGIN", with: "subject=a-b\n-------\n-----BEGIN"), chain.replacing("\n", with: " "),
            "{\"pem\": \"" + chain.replacing("\n", with: "\\r\\n").replacing("/", with: "\\/") + "\"}",
            chain.replacing("CERTIFICATE", with: "X509 CERTIFICATE"),
        ]
        for text in texts { #expect(Samples.days(until: CertificateEnd.find(in: Bytes(utf8: text))) == 300, "\(text)") }
    }

    @Test(arguments: ["", "0123456789", "site.csr", "site.key", "endless.crt"])
    func `some values never end`(names: String) { #expect(days(names) == nil) }

    @Test func `earlier levels take the first certificate`() {
        #expect(Samples.days(until: CertificateEnd.findFirst(in: Samples.value("root.crt site.crt"))) == 3650)
        #expect(CertificateEnd.findFirst(in: Samples.value("site.trusted")) == nil)
    }
}
