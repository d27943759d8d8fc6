/// One input of a driver. Any setting may come from a seed; only those that are not secret may come from an option.
struct Setting {
    enum Form {
        /// One line.
        case text
        /// One line, from a seed alone.
        case secret
        /// A seed that a client reads by its path.
        case file
        case port
        case choice([String])
    }

    var name: String
    var meaning: String
    var form: Form
    /// `nil`: the setting is required.
    var standard: String?

    init(_ name: String, _ meaning: String, _ form: Form = .text, standard: String? = nil) {
        self.name = name
        self.meaning = meaning
        self.form = form
        self.standard = standard
    }

    static func truth(_ name: String, _ meaning: String, standard: Bool = true) -> Setting {
        Setting(name, meaning, .choice(["true", "false"]), standard: "\(standard)")
    }

    /// The driver's own certificate, for a server that demands one; see `DriverRun.clientCertificate`.
    static let clientCertificate = [
        Setting("cert", "a client certificate, in PEM", .file, standard: ""),
        Setting("key", "its private key, in PEM and without a passphrase", .file, standard: ""),
    ]

    /// The two ways to name the authority of a server's certificate; see `DriverRun.authorityPath`.
    static let authority = [
        Setting("ca", "the authority of the server's certificate, in PEM", .file, standard: ""),
        Setting("ca-file", "the same, as a file on every manager", standard: ""),
    ]

    var needsSeed: Bool {
        switch form {
        case .secret, .file: true
        case .text, .port, .choice: false
        }
    }

    var usage: String { needsSeed ? "--seed \(name)=SECRET" : "--driver-opt \(name)=…" }

    var help: String {
        "\(usage): \(meaning)" + (standard.map { $0.isEmpty ? "" : " (default: \($0))" } ?? " (required)")
    }

    /// The error never quotes `value`, which may be secret.
    func checkValue(_ value: String) throws(Failure) {
        guard !value.isEmpty else { throw Failure("\(name) is empty", try: "give \(meaning): \(usage)") }
        guard value.isOneLine else { throw Failure("\(name) has several lines, or a control character") }
        switch form {
        case .text, .secret, .file: break
        case .port:
            guard UInt16(value) ?? 0 > 0 else { throw Failure("\(name) is not a number from 1 to 65535") }
        case .choice(let words):
            guard words.contains(value) else { throw Failure("\(name) is none of \(words.joined(separator: ", "))") }
        }
    }
}
