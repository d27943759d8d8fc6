import Bytes
import Certificates
import Text

extension FuzzTarget {
    /// A value with certificates and keys. A refusal blames a changed file, and a file that passes has not ended.
    static let keyMaterial = FuzzTarget(
        name: "x509",
        seeds: {
            let blocks = x509Samples.map { "-----BEGIN \($0.label)-----\n\($0.body)\n-----END \($0.label)-----\n" }
            let binary = x509Samples.map { Bytes(Base64.bytes($0.body.filter { $0 != "\n" }) ?? []) }
            return (blocks + [blocks.joined()]).map { Bytes(utf8: $0) } + binary
        },
        run: { (input) throws(Broken) in
            let bytes = unsafe Bytes(input)
            let (end, now) = (unsafe CertificateEnd.find(in: input), Int64(1_900_000_000) * 1_000_000_000)
            let (whole, half) = (KeyMaterial(bytes), KeyMaterial(bytes.slice(0..<bytes.count / 2)))
            let refusal = CertificateCheck([
                CertificateCheck.File(name: "new", scope: .own, changingFrom: half, to: whole),
                CertificateCheck.File(name: "kept", scope: .inherited, keeping: half),
            ]).refusal(at: now)
            try Broken.unless(refusal?.culprits ?? [0] == [0], "a file that does not change is blamed")
            try Broken.unless(refusal != nil || end ?? now >= now, "a value that has ended passes")
        })
}

/// Made with `openssl` for this target; the keys protect nothing.
private let x509Samples: [(label: String, body: String)] = [
    (
        "CERTIFICATE",
        """
        MIIBfDCCASOgAwIBAgIUL/NpamO6UGBRna59qZHg511R2/swCgYIKoZIzj0EAwIw
        DDEKMAgGA1UEAwwBYTAgFw0yNjEyMjgwMzM2MTlaGA8yMDUxMDgxOTAzMzYxOVow
        DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABP7hm89T9biT
        MkLff8C46YOk9qqXAElAThgr0+ubUXdG09YqJEWQgdvvqD6dlA0GcHLm+TCkrcag
        6ciP/+zI1lajYTBfMB0GA1UdDgQWBBSeKML+6df1Isz+Bk+MjSqDo3vDWTAfBgNV
        HSMEGDAWgBSeKML+6df1Isz+Bk+MjSqDo3vDWTAPBgNVHRMBAf8EBTADAQH/MAwG
        A1UdEQQFMAOCAWEwCgYIKoZIzj0EAwIDRwAwRAIgHDnqUxHUSXH1I79gkWpMacQs
        PosfSeSN4x4ZZpCGf4oCIFUhOmcsrNABd0xes664Mtdm9U891eHd/shChrrxct8m
        """
    ),
    (
        "PRIVATE KEY",
        """
        MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgNSDvPoerAfiifZCT
        AJy1lRvSSkOdxQbPWgUlekf5IJChRANCAAT+4ZvPU/W4kzJC33/AuOmDpPaqlwBJ
        QE4YK9Prm1F3RtPWKiRFkIHb76g+nZQNBnBy5vkwpK3GoOnIj//syNZW
        """
    ),
    (
        "PRIVATE KEY",
        """
        MC4CAQAwBQYDK2VwBCIEIAAXs2tGKuExVw/aGBf8WhHIylEDaXXWqPFhk/Mgg4hQ
        """
    ),
    (
        "RSA PRIVATE KEY",
        """
        MIIBOwIBAAJBAMlSpz3Tw7VI4kr8gJnxCdAsac9fIyBB00yfzyq0QuQFa5yV78P8
        vBT9xZ9i22tV4DHy+rPTWUxSewHUxo+dzhECAwEAAQJAAKUlKAuPqvsKzpa0ism8
        8E/UHvf9EtNjK/GvJkHhnP1t/tQgMT3XIcg/AbeUUAA/3UcEtP9XA8aukh6xdM5p
        iQIhAPjF5r9sTVilBNxuoZXfmIS+ccdUN4ghJIx4y0xpAhtfAiEAzyvetMVcCbAe
        9Wz+MB1XHxNXxaPRcLj1bsbi+/rh/I8CIQCph4vBBVgMQaB3a3j4PoCcbX/x+2VA
        gn16sNKyBpll9wIhAKTL3OgnZkM+miHYhYp4jGjn1hYdbekg9/saskyHEWT5AiAg
        yqf8m6G5GiWcXvsvBrOCqB7ZYnOAZAcWPGv/DMNUVQ==
        """
    ),
    (
        "PKCS7",
        """
        MIIBqwYJKoZIhvcNAQcCoIIBnDCCAZgCAQExADALBgkqhkiG9w0BBwGgggGAMIIB
        fDCCASOgAwIBAgIUL/NpamO6UGBRna59qZHg511R2/swCgYIKoZIzj0EAwIwDDEK
        MAgGA1UEAwwBYTAgFw0yNjEyMjgwMzM2MTlaGA8yMDUxMDgxOTAzMzYxOVowDDEK
        MAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABP7hm89T9biTMkLf
        f8C46YOk9qqXAElAThgr0+ubUXdG09YqJEWQgdvvqD6dlA0GcHLm+TCkrcag6ciP
        /+zI1lajYTBfMB0GA1UdDgQWBBSeKML+6df1Isz+Bk+MjSqDo3vDWTAfBgNVHSME
        GDAWgBSeKML+6df1Isz+Bk+MjSqDo3vDWTAPBgNVHRMBAf8EBTADAQH/MAwGA1Ud
        EQQFMAOCAWEwCgYIKoZIzj0EAwIDRwAwRAIgHDnqUxHUSXH1I79gkWpMacQsPosf
        SeSN4x4ZZpCGf4oCIFUhOmcsrNABd0xes664Mtdm9U891eHd/shChrrxct8mMQA=
        """
    ),
]
