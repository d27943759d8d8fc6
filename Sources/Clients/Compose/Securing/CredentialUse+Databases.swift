import Text

// MARK: - The databases that a login is used for

extension CredentialUse {
    /// Values of variables such as `DATABASE` that choose an engine or switch something on, and name no database.
    private static let settingWords: Set = [
        "mysql", "mariadb", "postgres", "postgresql", "pgsql", "sqlite", "true", "false", "yes", "no", "on", "off",
    ]

    /// The databases that the service's variables name for this login.
    ///
    /// An address that has a database stands alone. Any other login serves each database that the service names, unless
    /// that name is written beside another password.
    ///
    /// - Parameter hosts: the names of the server.
    func databases(among variables: [String: String], at hosts: Set<String>) -> [String] {
        let text = variables[span.variable] ?? ""
        // The password may have any of the characters that divide an address.
        let masked = text.text(in: 0..<span.range.lowerBound) + text.text(in: span.range.upperBound..<text.utf8.count)
        if let name = Self.database(inAddress: masked) { return [name] }
        let others = variables.filter { name, value in
            !value.isEmpty && name != span.variable && name != user?.span.variable
                && !isBesideOtherPassword(name, among: variables)
        }.sorted { $0.key < $1.key }
        let own = others.filter { namesOwnDatabase($0.key) }.map(\.value)
        let further = others.compactMap { name, value -> String? in
            guard CredentialWords.parts(ofVariable: name, value).isEmpty else { return nil }
            if Self.host(inAddress: value).map({ Self.isHost($0, among: hosts) }) == true {
                return Self.database(inAddress: value)
            }
            return Self.namesDatabase(name) && Self.mayBeDatabase(value) ? value : nil
        }
        return (own + further).withoutRepeats
    }

    /// `DB_NAME` for `DB_PASSWORD`.
    private func namesOwnDatabase(_ name: String) -> Bool {
        guard let stem = Self.stem(ofPassword: span.variable) else { return false }
        let endings = ["database", "db", "dbname"] + (stem.isEmpty ? [] : ["name"])
        return endings.contains { Self.letters(of: name) == stem + $0 }
    }

    /// `STATS_DB_NAME` belongs to `STATS_DB_PASSWORD` if there is one, and not to `DB_PASSWORD`.
    private func isBesideOtherPassword(_ name: String, among variables: [String: String]) -> Bool {
        func sharedLength(with password: String) -> Int {
            Self.stem(ofPassword: password).flatMap { Self.letters(of: name).hasPrefix($0) ? $0.count : nil } ?? 0
        }
        let own = sharedLength(with: span.variable)
        return variables.keys.contains { Self.isOfDatabase($0) && sharedLength(with: $0) > own }
    }

    /// Such as `QUEUE_DB_NAME`, `DB_QUEUE_NAME` and `CACHE_DATABASE`, but not `DB_HOST_NAME` or `REDIS_DATABASE`.
    private static func namesDatabase(_ name: String) -> Bool {
        let words = CredentialSigns.words(of: name)
        guard isOfDatabase(name), let last = words.last else { return false }
        let otherThings: Set = ["user", "host", "server", "table", "driver", "service", "app", "application", "schema"]
        let isNameOfDatabase = last == "name" && !otherThings.contains(words.dropLast().last ?? "")
        return ["database", "dbname"].contains(last) || isNameOfDatabase
    }

    private static func mayBeDatabase(_ value: String) -> Bool {
        value.allSatisfy { $0.isLetter || $0.isNumber || "_-".contains($0) } && !value.allSatisfy(\.isNumber)
            && !settingWords.contains(value.lowercased())
    }

    /// The database in `mysql://ann@db/shop?tls=true`, `ann@tcp(db:3306)/shop` or `Server=db;Database=shop`.
    private static func database(inAddress text: String) -> String? {
        if let range = assignedValue(["database", "dbname", "initial catalog", "d"], in: Array(text.utf8)) {
            return range.isEmpty ? nil : text.text(in: range)
        }
        let address = URLParts(text).rest.prefix { !"?;# \"'\n".contains($0) }
        let path = String(address.drop { $0 != "/" }.dropFirst())
        return path.isEmpty || path.contains("/") ? nil : CredentialWords.decoded(path) ?? path
    }
}
