import Bytes
import DriverContract
import Glibc
import Text

/// The inputs that the leader gives to one run, and the files for its results. All of its folders are in memory.
struct DriverRun {
    /// The files of `$CONCLAVE_OUTPUT`.
    enum Detail: String {
        case handle, kind, expires, refresh, warning, handles, renew, rest, roots, sessions, others, open
    }

    let driver: String
    let handle = variable("CONCLAVE_HANDLE")
    let hasSchedule = !["", "expiry"].contains(variable("CONCLAVE_SCHEDULE"))
    /// Whether a deployer has set the driver, so that a firewall keeps it off the cluster's hosts.
    let avoidsHosts = !variable(StoreContract.avoidsHosts).isEmpty
    /// Whether the secret has no version from this driver yet.
    let isNew = !variable(StoreContract.isNew).isEmpty
    /// Whether `check` is to make a lost login again, whatever the setting `remake` says: a rollback needs that login.
    let mustRemake = variable(LoginContract.remakes) == "yes"
    /// Whether `check` is to do no more than try the login.
    let onlyTries = variable(LoginContract.onlyTries) == "yes"
    /// The fields that are requested in addition to the main value.
    let fields = variable("CONCLAVE_FIELDS").split(separator: " ").map(String.init)
    /// Those of `fields` that the source may lack.
    let optionalFields = variable(StoreContract.optionalFields).split(separator: " ").map(String.init)
    /// Whether the action is `check`, whose folder of values has the current ones.
    private let isCheck: Bool
    private var values: [String: String] = [:]
    private var seeded: Set<String> = []
    /// For a client, as `NAME=value`; see `Driver.takesVariables`.
    private(set) var variables: [String] = []

    init(driver: String, _ kind: any Driver.Type, isCheck: Bool) throws(Failure) {
        self.driver = driver
        self.isCheck = isCheck
        let settings = kind.settings
        func isVariable(_ name: some StringProtocol) -> Bool {
            kind.takesVariables && name == name.uppercased() && !name.contains("-") && !name.contains(".")
        }
        let seeds = Self.variable("CONCLAVE_SECRETS")
        guard !seeds.isEmpty, !Self.variable("TMPDIR").isEmpty else {
            throw Failure("only the leader runs a driver", try: "conclave secret create --driver \(driver) … NAME")
        }
        for key in Self.variable("CONCLAVE_OPTIONS").split(separator: " ") {
            guard !isVariable(key) else {
                variables.append("\(key)=\(Self.variable("CONCLAVE_OPT_\(key)"))")
                continue
            }
            let setting = try find(String(key), in: settings)
            guard !setting.needsSeed else {
                throw Failure(
                    "\(key) can't be an option", why: "secret inspect shows options",
                    try: "put it into a secret, and give \(setting.usage)")
            }
            try take(Self.variable("CONCLAVE_OPT_" + key.uppercased().replacing("-", with: "_")), for: setting)
        }
        for name in try Files.names(in: seeds) {
            let path = "\(seeds)/\(name)"
            guard !isVariable(name) else {
                variables.append("\(name)=\(name.hasSuffix("_FILE") ? path : try Self.readSeed(name, at: path))")
                continue
            }
            let setting = try find(name, in: settings)
            let value = if case .file = setting.form { path } else { try Self.readSeed(name, at: path) }
            try take(value, for: setting)
            seeded.insert(setting.name)
        }
        for setting in settings where values[setting.name] == nil { values[setting.name] = setting.defaultValue }
        let missing = settings.filter { values[$0.name] == nil }
        guard missing.isEmpty else {
            throw Failure(
                "the driver \(driver) needs more settings",
                why: missing.map { "\($0.name) is \($0.meaning)" }.joined(separator: "; "),
                try: "add " + missing.map(\.usage).joined(separator: " "))
        }
    }

    static func variable(_ name: String) -> String { unsafe getenv(name).map { unsafe String(cString: $0) } ?? "" }

    static func temporaryPath(_ name: String) -> String { "\(variable("TMPDIR"))/\(name)" }
}

// MARK: - Settings

extension DriverRun {
    /// Empty: the setting was not given, and has no default.
    subscript(name: String) -> String {
        guard let value = values[name] else { preconditionFailure("\(driver) does not declare \(name)") }
        return value
    }

    func isOn(_ name: String) -> Bool { self[name] == "true" }

    /// A setting's value for use in a handle or a message; `nil`: it came from a seed, and must not be shown.
    func quotable(_ name: String) -> String? { seeded.contains(name) ? nil : self[name] }

    /// The files of the client certificate and its key, if they were given.
    func clientCertificate() throws(Failure) -> (certificate: String, key: String)? {
        guard self["cert"].isEmpty == self["key"].isEmpty else {
            throw Failure("cert and key must be given together", try: "--seed cert=SECRET --seed key=SECRET")
        }
        return self["cert"].isEmpty ? nil : (self["cert"], self["key"])
    }

    /// The file with the authority of the server's certificate, if one was given.
    func authorityPath() throws(Failure) -> String? {
        let paths = [self["ca"], self["ca-file"]].filter { !$0.isEmpty }
        guard paths.count < 2 else { throw Failure("ca and ca-file exclude each other") }
        guard let path = paths.first else { return nil }
        guard unsafe access(path, R_OK) == 0 else {
            var failure = Files.failure("the hook user can't read \(path)")
            failure.advice = "put the file into a secret, and give --seed ca=SECRET"
            throw failure
        }
        guard !FileText.isUTF16((try? Files.readBytes(at: path)) ?? []) else {
            throw Failure("the authority's certificate is in UTF-16", try: "convert it with iconv -f UTF-16 -t UTF-8")
        }
        return path
    }

    private func find(_ key: String, in settings: [Setting]) throws(Failure) -> Setting {
        // Stack files often spell keys with an underscore.
        if let setting = settings.first(where: { $0.name == key.replacing("_", with: "-") }) { return setting }
        let names = settings.map(\.name)
        throw Failure(
            "the driver \(driver) has no setting \(key)", why: "it has " + names.joined(separator: ", "),
            try: NearestName.find(key, in: names).map { "the setting \($0)" } ?? "conclave-driver \(driver) --help")
    }

    private mutating func take(_ value: String, for setting: Setting) throws(Failure) {
        try setting.checkValue(value)
        guard values.updateValue(value, forKey: setting.name) == nil else {
            throw Failure("\(setting.name) is given twice", try: "give it as an option or as a seed")
        }
    }

    /// Drops the byte order mark and the line ends that editors add.
    static func readSeed(_ name: String, at path: String) throws(Failure) -> String {
        var bytes = try Files.readBytes(at: path)[...]
        while bytes.last == 10 || bytes.last == 13 { bytes.removeLast() }
        guard let text = try? FileText.read(bytes) else {
            throw Failure("the seed \(name) is not text in UTF-8", try: "save it as UTF-8, and update its secret")
        }
        return text
    }
}

// MARK: - The cluster

extension DriverRun {
    /// The addresses of the tasks of the service that a name is bound to; `nil`: it is a name of the host.
    static func addresses(ofService host: String) -> [String]? {
        let pairs = variable("CONCLAVE_SERVICES").split(separator: " ").map {
            $0.split(separator: "=", omittingEmptySubsequences: false)
        }
        return pairs.first { $0[0] == host.lowercased() }?.last?.split(separator: ",").map(String.init)
    }

    /// Whether the server is a service that starts with the first value, and so can't be asked yet.
    var precedesServer: Bool { Self.variable("CONCLAVE_SERVICES").split(separator: " ").contains { $0.hasSuffix("=") } }

    /// The values that the server should accept now, the newest first.
    func validVersions() throws(Failure) -> [(handle: String, value: String)] {
        try Self.variable("CONCLAVE_HANDLES").lines.reversed().map { (line) throws(Failure) in
            let number = line.prefix { $0 != " " }
            let value = try Self.readSeed("of version \(number)", at: "\(Self.variable("CONCLAVE_VALID"))/\(number)")
            return (String(line.dropFirst(number.count + 1)), value)
        }
    }
}

// MARK: - Values and results

extension DriverRun {
    /// Checks the requested fields before anything is created.
    ///
    /// - Parameter needed: the field without which the main value is useless.
    func checkFields(offered: [String], needed: String? = nil) throws(Failure) {
        if let unknown = fields.first(where: { !offered.contains($0) }) {
            throw Failure("there is no field \(unknown)", why: "the fields are " + offered.joined(separator: ", "))
        }
        if let needed, !fields.contains(needed) {
            throw Failure("each version has its own \(needed), which needs a secret", try: "add --with \(needed)=NAME")
        }
    }

    func writeFields(_ offered: [String: String]) throws(Failure) {
        for field in fields where !isCheck {
            try Files.writeText(offered[field] ?? "", at: "\(Self.variable("CONCLAVE_VALUES"))/\(field)")
        }
    }

    func report(_ detail: Detail, _ text: String) throws(Failure) {
        try Files.writeText(text, at: "\(Self.variable("CONCLAVE_OUTPUT"))/\(detail.rawValue)")
    }

    func report(_ detail: Detail, lines: [String]) throws(Failure) {
        try report(detail, lines.map { $0.printable + "\n" }.joined())
    }

    /// Reports the server's logins that no driver has made, if the leader asks and the administrator may list them.
    func reportOtherLogins(_ list: () throws(Failure) -> [String]) throws(Failure) {
        guard Self.variable(LoginContract.listsOthers) == "yes" else { return }
        let names: [String]
        do { names = try list() } catch {
            guard error.exit != .away else { throw error }
            return
        }
        try report(.others, lines: Set(names).sorted())
    }
}
