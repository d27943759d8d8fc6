import DriverContract
import Model
import Text

/// A credential in a variable of a service, with the signs of the account that it belongs to.
struct CredentialUse {
    /// A part of a variable of the same service.
    struct Span: Equatable {
        let variable: String
        /// In UTF-8.
        let range: Range<Int>
    }

    /// An account of one of the stack's database servers.
    struct Account: Equatable {
        let server: String
        let user: String
    }

    let service: String
    let span: Span
    let value: String
    /// Whether the variable has the value in a URL's encoding.
    var isEncoded: Bool
    /// Where the value is written.
    let location: Mark
    /// Whether the files still have the value there. Otherwise an earlier run has moved it, and the user has deleted it.
    var isWritten = true
    /// The variable that is substituted there.
    let source: String?
    /// Whether that variable gives all of the value.
    var isWholeSource = false
    /// Whether the stack file has only the variable's name, which passes on the project's variable of that name.
    var isPassedOn = false
    /// The name with which the service logs in, if that is written beside the password.
    private(set) var user: (name: String, span: Span)?
    /// The server at which it logs in, if that is written beside the password; it may have a port.
    private(set) var host: String?
    /// What precedes the user's name, if the password is in an address such as `scheme://user:password@host`.
    private(set) var scheme: String?
    var account: Account?

    /// - Parameter variables: all of the service's.
    init(
        service: String, span: Span, decoded: String?, location: Mark, source: String?,
        among variables: [String: String]
    ) {
        let text = variables[span.variable] ?? ""
        self.service = service
        self.span = span
        self.location = location
        self.source = source
        value = decoded ?? text.text(in: span.range)
        isEncoded = decoded != nil
        guard span.range.count < text.utf8.count else {
            let name = Self.variable(
                ["user", "username", "login", "usr", "uid", ""], beside: span.variable, in: variables)
            user = name.map { ($0.value, Span(variable: $0.key, range: 0..<$0.value.utf8.count)) }
            let endings = ["host", "hostname", "server", "addr", "address", "url", "uri"]
            host = Self.variable(endings, beside: span.variable, in: variables).flatMap { Self.host(in: $0.value) }
            return
        }
        let bytes = Array(text.utf8)
        var range = Self.assignedValue(["user", "username", "user id", "userid", "uid", "u"], in: bytes)
        host = Self.host(inAddress: text)
        if bytes[..<span.range.lowerBound].last == UInt8(ascii: ":"), bytes[span.range.upperBound...].first == 0x40 {
            let end = span.range.lowerBound - 1
            range = (bytes[..<end].lastIndex(where: "/:=@ \"'".utf8.contains).map { $0 + 1 } ?? 0)..<end
            scheme = text.text(in: 0..<(range?.lowerBound ?? 0))
            host = Self.host(in: text.text(in: span.range.upperBound + 1..<bytes.count))
        }
        if let range, !range.isEmpty { user = (text.text(in: range), Span(variable: span.variable, range: range)) }
    }

    // MARK: - The user and the host

    /// `DB_USER` for `DB_PASSWORD`, by the first ending that a variable has. An empty one finds `DB_USER` for `DB_USER_PASSWORD`.
    private static func variable(_ endings: [String], beside password: String, in variables: [String: String])
        -> (key: String, value: String)?
    {
        guard let stem = stem(ofPassword: password) else { return nil }
        let named = variables.filter { !$0.value.isEmpty }.sorted { $0.key < $1.key }
        return endings.lazy.filter { !$0.isEmpty || stem.hasSuffix("user") }.compactMap { ending in
            named.first { letters(of: $0.key) == stem + ending }
        }.first
    }

    static func letters(of name: String) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }

    private static func passwordEnding(of name: String) -> String? {
        ["password", "passwd", "pass", "pwd", "pw"].first(where: letters(of: name).hasSuffix)
    }

    /// `db` for `DB_PASSWORD`; `nil`: the name does not end as a password's does.
    static func stem(ofPassword name: String) -> String? {
        passwordEnding(of: name).map { String(letters(of: name).dropLast($0.count)) }
    }

    /// The likely name of another variable of the same login: `DB_USER` for `DB_PASSWORD`.
    static func sibling(_ ending: String, of password: String) -> String {
        passwordEnding(of: password).map { password.dropLast($0.count) + ending } ?? "DB_\(ending)"
    }

    /// The value after a key such as `user=`, in a connection string or a query.
    static func assignedValue(_ keys: [String], in bytes: [UInt8]) -> Range<Int>? {
        let small = bytes.map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }
        for word in keys {
            let matches = small.ranges(of: Array("\(word)=".utf8))
            guard let key = matches.first(where: { small[..<$0.lowerBound].last.map(" ;&?:".utf8.contains) ?? true })
            else { continue }
            return key.upperBound..<bytes[key.upperBound...].prefix { !" ;&\"'\n".utf8.contains($0) }.endIndex
        }
        return nil
    }

    /// The host in a URL or a connection string.
    static func host(inAddress text: String) -> String? {
        assignedValue(["host", "server", "data source"], in: Array(text.utf8)).map(text.text) ?? host(in: text)
    }

    /// The host in `db`, `db:5432/shop`, `jdbc:mysql://db/shop` or `tcp(db:3306)/shop`.
    private static func host(in text: String) -> String? {
        let name = URLParts(text).server.trimmingPrefix("tcp(")
        return name.isEmpty || name.contains { " =".contains($0) } ? nil : String(name)
    }

    /// Whether the host beside the password has one of these names.
    func leads(to names: Set<String>) -> Bool { Self.isHost(host ?? "", among: names) }

    static func isHost(_ host: String, among names: Set<String>) -> Bool {
        names.contains(String(host.prefix { !":,)".contains($0) }))
    }

    // MARK: - The account

    /// Kinds of servers, each with the words that stand for it in names.
    private static let families: [[String]] = [
        ["db", "database", "datasource", "jdbc", "sql", "pg", "postgres", "mysql", "maria"], ["redis", "valkey"],
        ["mongo"], ["rabbit", "amqp"], ["smtp", "mail", "email"], ["minio", "s3", "aws"], ["elastic"], ["clickhouse"],
    ]

    /// The last kind wins: `MONGO_DB_PASSWORD` is MongoDB's.
    private static func family(of name: String) -> Int? {
        let words = CredentialSigns.words(of: name)
        return families.lastIndex { family in family.contains { start in words.contains { $0.hasPrefix(start) } } }
    }

    /// Whether a variable's name says that it is about an SQL database.
    static func isOfDatabase(_ name: String) -> Bool { family(of: name) == 0 }

    /// Whether a variable's name allows that its value is a database's password.
    static func mayBeForDatabase(_ name: String) -> Bool {
        let words = CredentialSigns.words(of: name)
        return family(of: name).map { $0 == 0 } ?? !["admin", "secret", "key", "token", "salt"].contains(
            where: words.contains)
    }

    private var words: [String] { CredentialSigns.words(of: span.variable) }
    private var isOfAdministrator: Bool { words.contains("admin") }
    var isNamedForAdministrator: Bool { isOfAdministrator || words.contains("root") }
    var isOfRoot: Bool { user.map { $0.name == "root" } ?? words.contains("root") }

    private var family: Int? {
        scheme.flatMap(Self.family) ?? Self.family(of: span.variable)
            ?? source.flatMap { isOfAdministrator ? nil : Self.family(of: $0) }
    }

    /// Whether it looks like the login of a database's account, whose password it equals.
    ///
    /// - Parameter isOnly: whether no other account of the server has that password.
    func fits(_ account: DatabaseServer.Account, isOnly: Bool, named hosts: Set<String>) -> Bool {
        // A name without a dot may be a pooler in front of the server.
        let isElsewhere = host?.contains(".") == true && !leads(to: ["127.0.0.1"])
        let mayBeForThisServer = family == 0 && !isElsewhere
        guard leads(to: hosts) || mayBeForThisServer else { return false }
        return user.map { $0.name == account.user } ?? (isOnly || isOfRoot == (account.user == "root"))
    }

    /// Whether an equal value is certain to be another account's.
    func contradicts(_ other: CredentialUse) -> Bool {
        if let account, let otherAccount = other.account { return account != otherAccount }
        if let name = account?.user ?? user?.name, let otherName = other.account?.user ?? other.user?.name {
            return name != otherName
        }
        return isOfRoot != other.isOfRoot && family == 0 && other.family == 0
    }

    /// Whether the files show that an equal value is the same credential.
    func agrees(with other: CredentialUse) -> Bool {
        guard account == nil, other.account == nil else { return account == other.account }
        func leads(_ one: CredentialUse, to two: CredentialUse) -> Bool {
            let isAddressInSameService = one.scheme != nil && one.service == two.service && !two.isOfAdministrator
            return one.leads(to: [two.service]) || isAddressInSameService
        }
        let hasSameSource = source != nil && source == other.source
        let hasSameName = span.variable == other.span.variable && !isOfAdministrator
        let hasSameFamily = family != nil && family == other.family
        return location == other.location || hasSameSource || hasSameName || hasSameFamily
            || leads(self, to: other) || leads(other, to: self)
    }
}
