/// What a file's name says about its content, by its last word: `site.crt`, `tls_key`, `db-cert`.
struct FileName {
    /// The words before the last, which the two files of a pair share.
    let stem: [Substring]
    private let lastWord: Substring

    init(_ name: String) {
        let words = name.lowercased().split { ".-_".contains($0) }
        stem = words.dropLast()
        lastWord = words.last ?? ""
    }

    /// Whether the name is used for nothing but certificates and keys in PEM or DER.
    var promisesMaterial: Bool { !stem.isEmpty && ["crt", "cer", "pem"].contains(lastWord) }

    var suggestsCertificate: Bool { ["crt", "cer", "cert", "certificate"].contains(lastWord) }

    /// Passwords have such names too.
    var suggestsKey: Bool { lastWord == "key" }
}
