/// One input of a driver. Any setting may come from a seed; only those that are not secret may come from an option.
struct Setting {
    enum Form {
        /// One line.
        case text
        /// One line, which only a seed may supply.
        case secret
        /// A seed that a client reads by its path.
        case file
        case port
        case choice([String])
    }

    var name: String
    /// A phrase that completes "NAME is …" in an error.
    var meaning: String
    var form: Form
    /// `nil`: the setting is required.
    var defaultValue: String?
    /// Further sentences for the help and the manual's reference.
    var details = ""

    init(_ name: String, _ meaning: String, _ form: Form = .text, defaultValue: String? = nil) {
        self.name = name
        self.meaning = meaning
        self.form = form
        self.defaultValue = defaultValue
    }

    func explained(_ details: String) -> Setting {
        var setting = self
        setting.details = details
        return setting
    }

    static func boolean(_ name: String, _ meaning: String, defaultValue: Bool = true) -> Setting {
        Setting(name, meaning, .choice(["true", "false"]), defaultValue: "\(defaultValue)")
    }

    /// The driver's own certificate, for a server that requires one; see `DriverRun.clientCertificate`.
    static let clientCertificate = [
        Setting("cert", "a client certificate for the driver's own connections, in PEM", .file, defaultValue: ""),
        Setting("key", "the private key of that certificate, in PEM and without a passphrase", .file, defaultValue: ""),
    ]

    /// The two ways to name the authority of a server's certificate; see `DriverRun.authorityPath`.
    static let authority = [
        Setting("ca", "the certificate authority to trust in place of the system's, in PEM", .file, defaultValue: ""),
        Setting(
            "ca-file", "the path of that authority's certificate on every manager, instead of ca", defaultValue: ""),
    ]

    var needsSeed: Bool {
        switch form {
        case .secret, .file: true
        case .text, .port, .choice: false
        }
    }

    var usage: String { needsSeed ? "--seed \(name)=SECRET" : "--driver-opt \(name)=…" }

    var help: String {
        "\(usage): \(meaning)" + (defaultValue.map { $0.isEmpty ? "" : " (default: \($0))" } ?? " (required)")
            + (details.isEmpty ? "" : ". \(details)")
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
            guard words.contains(value) else {
                throw Failure("\(name) must be one of \(words.joined(separator: ", "))")
            }
        }
    }
}
