import Bytes
import Certificates
import Foundation
import TestSupport

/// Certificates and keys that `openssl` makes once for all tests; each is valid from now, for the days in the script.
enum Samples {
    static let day: Int64 = 86_400_000_000_000

    private static let script = """
        exec 2>&1
        key() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out $1.key; }
        root() { openssl req -x509 -key ${3:-$1}.key -subj /CN=${3:-$1} -days $2 -out $1.crt; }
        # NAME DAYS ISSUER EXTENSIONS [KEY AND SUBJECT]
        issue() {
            echo "$4" >extensions
            openssl req -new -key ${5:-$1}.key -subj /CN=${5:-$1} |
                openssl x509 -req -CA $3.crt -CAkey $3.key -days $2 ${4:+-extfile extensions} -out $1.crt
        }
        for name in root other middle site next v1 plain; do key $name; done
        openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:1024 -out rsa.key
        openssl genpkey -algorithm ED25519 -out ed.key
        openssl genpkey -algorithm ED448 -out ed448.key
        root root 3650; root old-root 10 root; root other 20; root plain 30; root endless 2900000 other
        ca=basicConstraints=CA:TRUE leaf=basicConstraints=CA:FALSE
        issue middle 200 root $ca; issue site 300 middle $leaf; issue next 100 root subjectAltName=DNS:a.example
        issue v1 50 root ''; issue rsa 90 root $leaf; issue ed 80 root $leaf; issue renewed 400 root $leaf site
        issue root-by-other 40 other $ca root; issue other-by-root 60 root $ca other
        openssl req -x509 -key other.key -subj /CN=named -days 15 -addext subjectAltName=DNS:a -out named.crt
        openssl req -x509 -key other.key -subj /CN=kubernetes -days 15 -addext subjectAltName=DNS:kubernetes \\
            -addext keyUsage=digitalSignature,keyCertSign -out named-root.crt
        openssl pkcs12 -export -in site.crt -inkey site.key -passout pass: -out site.p12
        iconv -t UTF-16 site.crt >site.utf16; base64 site.crt >site.base64
        openssl x509 -in site.crt -outform DER -out site.der
        openssl x509 -in site.crt -trustout -addtrust serverAuth -out site.trusted
        openssl req -new -key site.key -subj /CN=site -out site.csr
        openssl crl2pkcs7 -nocrl -certfile root.crt -certfile site.crt -out chain.p7
        openssl pkcs7 -in chain.p7 -outform DER -out chain.p7der
        openssl cms -sign -stream -in extensions -signer site.crt -inkey site.key -outform PEM -out site.cms
        openssl pkey -in rsa.key -traditional -out rsa.pkcs1
        openssl pkey -in site.key -outform DER -out site.keyder
        openssl ecparam -name prime256v1 -out site.sec1; openssl ec -in site.key >>site.sec1 2>/dev/null
        openssl ec -in site.key -conv_form compressed -out site.compressed
        openssl ec -in site.key -no_public -out site.pointless; openssl ec -in site.pointless -out site.mended
        openssl pkey -in site.key -aes128 -passout pass:word -out site.encrypted
        openssl pkey -in rsa.key -traditional -aes128 -passout pass:word -out rsa.encrypted
        openssl pkey -in site.key -pubout -out site.public
        """

    private static let files: [String: Data] = {
        let folder = TemporaryFolder("certificates")
        let shell = Process()
        (shell.executableURL, shell.arguments) = (URL(filePath: "/bin/sh"), ["-ec", script])
        (shell.currentDirectoryURL, shell.standardOutput) = (URL(filePath: folder.path), FileHandle.nullDevice)
        try? shell.run()
        shell.waitUntilExit()
        precondition(shell.terminationStatus == 0, "openssl did not make the samples")
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
        return Dictionary(
            uniqueKeysWithValues: names.map { ($0, FileManager.default.contents(atPath: "\(folder.path)/\($0)")!) })
    }()

    /// A moment just after all samples were made.
    static let now: Int64 = files.isEmpty ? 0 : Int64(Date().timeIntervalSince1970 + 1) * 1_000_000_000

    /// The named files one after another; a word that names no file stands for itself.
    static func value(_ names: String) -> Bytes {
        Bytes(names.split(separator: " ").flatMap { files[String($0)] ?? Data($0.utf8) })
    }

    static func text(_ names: String) -> String { String(decoding: value(names), as: UTF8.self) }

    static func days(until end: Int64?) -> Int64? { end.map { ($0 - now + day / 2) / day } }
}
