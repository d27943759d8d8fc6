import Bytes

/// A form in which people store certificates and keys, and which `KeyMaterial` does not read.
enum UnreadForm {
    case utf16, base64, pkcs12, openSSH, request

    private static let opening = Array("-----BEGIN ".utf8)
    /// `-----BEGI` in base64.
    private static let encodedOpening = Array("LS0tLS1CRUdJ".utf8)

    /// Recognises a value in which no certificate and no key was found.
    init?(_ content: ByteWindow) {
        var elements = DERReader(content)
        if content.byteOrderMark == .utf16 {
            self = .utf16
        } else if content.starts(with: Self.encodedOpening) {
            self = .base64
        } else if var fields = elements.enter(.sequence), fields.take(.integer)?.equals([3]) == true {
            self = .pkcs12
        } else if content.starts(with: Self.opening + "OPENSSH PRIVATE KEY".utf8) {
            self = .openSSH
        } else if content.starts(with: Self.opening + "CERTIFICATE REQUEST".utf8) {
            self = .request
        } else {
            return nil
        }
    }

    /// What the value is, and how to convert it.
    var advice: String {
        switch self {
        case .utf16: "it is text in UTF-16; convert it: iconv -f UTF-16 -t UTF-8"
        case .base64: "it is PEM that was encoded in base64 again; decode it: base64 -d"
        case .pkcs12: "it is PKCS #12; unpack it: openssl pkcs12 -noenc -in OLD -out NEW"
        case .openSSH: "it is a key in OpenSSH's own format"
        case .request: "it is a certificate signing request"
        }
    }
}
