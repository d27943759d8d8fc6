import HostChecks

/// The version that a client program reports, and the versions with which the drivers can work.
struct ClientVersion {
    struct Range {
        var least: [Int]
        /// The last major version, for a program whose command line changes with each.
        var lastMajor: Int?

        var text: String {
            least.map(String.init).joined(separator: ".") + (lastMajor.map { " to \($0)" } ?? " or later")
        }
    }

    /// By the program's name. Each lower limit is the first release with all that a driver uses.
    static let ranges: [String: Range] = [
        "lego": Range(least: [4], lastMajor: 5),
        "mariadb": Range(least: [10]),
        "mysql": Range(least: [5, 7]),  // ssl-mode
        "openssl": Range(least: [1, 1]),  // pkey -traditional
        "psql": Range(least: [10]),  // SCRAM, and target_session_attrs
        "redis-cli": Range(least: [6]),  // --user and --tls
        "valkey-cli": Range(least: [7]),
    ]

    /// Empty: the program names none. Debian's lego calls itself "dev".
    let number: Substring
    /// Whether the program is MariaDB's, which may be installed as `mysql`.
    let isMariaDB: Bool

    /// The arguments that make a program print its version.
    static func question(for program: String) -> [String] {
        switch program {
        case "openssl": ["version"]
        case "mariadb", "mysql": ["--no-defaults", "--version"]
        default: ["--version"]
        }
    }

    init(answer: String) {
        // The first word may be the program's path. Before "Distrib" is the version of MySQL's client protocol.
        let words = (answer.lines.first ?? "").split(separator: " ").dropFirst()
        let rest = words[(words.firstIndex(of: "Distrib") ?? words.startIndex)...].joined(separator: " ")
        let found = Checks.version(in: rest)
        number = found.split(separator: ".").count > 1 ? found : ""
        isMariaDB = rest.contains("MariaDB")
    }

    func isAtLeast(_ least: [Int]) -> Bool { !number.isEmpty && !Checks.isVersion(number, below: least) }

    /// A program that names no version is given the benefit of the doubt.
    func checkSupported(of program: String, at path: String) throws(Failure) {
        guard !number.isEmpty, let range = Self.ranges[program] else { return }
        guard !isAtLeast(range.least) || range.lastMajor.map({ isAtLeast([$0 + 1]) }) == true else { return }
        throw Failure(
            "the driver can't work with \(program) \(number.prefix(20))",
            why: "it needs version \(range.text), and has found \(path)",
            try: "install such a version on every manager; one in /usr/local/bin is used first")
    }
}
