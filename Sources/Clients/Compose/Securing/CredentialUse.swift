import DriverContract
import Model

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
    let isEncoded: Bool
    /// Where the value is written.
    let place: Mark
    /// The variable that is substituted there.
    let source: String?
    /// The name with which the service logs in, if that is written beside the password.
    private(set) var user: (name: String, span: Span)?
    /// Set if the password follows the user's name in an address, as in `scheme://user:password@host`.
    private(set) var address: (scheme: String, host: String)?
    var account: Account?

    /// - Parameter variables: all of the service's.
    init(
        service: String, span: Span, decoded: String?, place: Mark, source: String?, among variables: [String: String]
    ) {
        let text = variables[span.variable] ?? ""
        (self.service, self.span, self.place, self.source) = (service, span, place, source)
        (value, isEncoded) = (decoded ?? text.text(in: span.range), decoded != nil)
        guard span.range.count < text.utf8.count else {
            user = Self.userVariable(beside: span.variable, in: variables)
            return
        }
        let bytes = Array(text.utf8)
        var range = Self.assignedUser(in: bytes)
        if bytes[..<span.range.lowerBound].last == UInt8(ascii: ":"), bytes[span.range.upperBound...].first == 0x40 {
            let end = span.range.lowerBound - 1
            range = (bytes[..<end].lastIndex(where: "/:=@ \"'".utf8.contains).map { $0 + 1 } ?? 0)..<end
            let host = bytes[(span.range.upperBound + 1)...].prefix { !":/?,".utf8.contains($0) }
            address = (text.text(in: 0..<(range?.lowerBound ?? 0)), String(decoding: host, as: UTF8.self))
        }
        if let range, !range.isEmpty { user = (text.text(in: range), Span(variable: span.variable, range: range)) }
    }

    // MARK: - The user's name

    /// `DB_USER` for `DB_PASSWORD`.
    private static func userVariable(beside password: String, in variables: [String: String]) -> (String, Span)? {
        func letters(_ name: String) -> String { name.lowercased().filter { $0.isLetter || $0.isNumber } }
        let own = letters(password)
        guard let ending = ["password", "passwd", "pass", "pwd", "pw"].first(where: own.hasSuffix) else { return nil }
        let stem = own.dropLast(ending.count)
        let wanted =
            ["user", "username", "login", "usr", "uid"].map { stem + $0 } + (stem.hasSuffix("user") ? [stem] : [])
        let found = variables.filter { !$0.value.isEmpty && wanted.contains(letters($0.key)[...]) }.min {
            $0.key < $1.key
        }
        return found.map { ($0.value, Span(variable: $0.key, range: 0..<$0.value.utf8.count)) }
    }

    /// The value after `user=` in a connection string or a query.
    private static func assignedUser(in bytes: [UInt8]) -> Range<Int>? {
        let small = bytes.map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }
        for word in ["user=", "username=", "user id=", "userid=", "uid="] {
            guard let key = small.firstRange(of: Array(word.utf8)),
                small[..<key.lowerBound].last.map(" ;&?".utf8.contains) ?? true
            else { continue }
            return key.upperBound..<bytes[key.upperBound...].prefix { !" ;&\"'\n".utf8.contains($0) }.endIndex
        }
        return nil
    }

    // MARK: - The account

    /// Kinds of servers, each with the words that stand for it in names.
    private static let families: [[String]] = [
        ["db", "database", "datasource", "jdbc", "sql", "pg", "postgres", "mysql", "maria"], ["redis", "valkey"],
        ["mongo"], ["rabbit", "amqp"], ["smtp", "mail", "email"], ["minio", "s3", "aws"], ["elastic"], ["clickhouse"],
    ]

    /// The last kind wins: `MONGO_DB_PASSWORD` is MongoDB's.
    private static func family(of name: String) -> Int? {
        let words = CredentialWords.words(of: name)
        return families.lastIndex { family in family.contains { start in words.contains { $0.hasPrefix(start) } } }
    }

    private var words: [String] { CredentialWords.words(of: span.variable) }
    private var isOfAdministrator: Bool { words.contains("admin") }
    var isOfRoot: Bool { user.map { $0.name == "root" } ?? words.contains("root") }

    private var family: Int? {
        address.flatMap { Self.family(of: $0.scheme) } ?? Self.family(of: span.variable)
            ?? source.flatMap { isOfAdministrator ? nil : Self.family(of: $0) }
    }

    /// Whether it looks like the login of a database's account, whose password it equals.
    func fits(_ account: DatabaseServer.Account, of server: DatabaseServer, named hosts: Set<String>) -> Bool {
        guard family == 0 || hosts.contains(address?.host ?? "") else { return false }
        return user.map { $0.name == account.user }
            ?? (server.kind == .postgres || isOfRoot == (account.user == "root"))
    }

    /// Whether an equal value is certain to be another account's.
    func contradicts(_ other: CredentialUse) -> Bool {
        guard account == nil, other.account == nil else { return account != other.account }
        if let user, let otherUser = other.user { return user.name != otherUser.name }
        return isOfRoot != other.isOfRoot && family == 0 && other.family == 0
    }

    /// Whether the files show that an equal value is the same credential.
    func agrees(with other: CredentialUse) -> Bool {
        func leads(_ one: CredentialUse, to two: CredentialUse) -> Bool {
            one.address != nil
                && (one.address?.host == two.service || one.service == two.service && !two.isOfAdministrator)
        }
        return account != nil || place == other.place || source != nil && source == other.source
            || span.variable == other.span.variable && !isOfAdministrator || family != nil && family == other.family
            || leads(self, to: other) || leads(other, to: self)
    }
}
