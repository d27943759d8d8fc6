// Reads who else may log in.

extension RedisRotator {
    /// The users that are switched on at any server, other than the rotated one and the administrator.
    func listOtherLogins() throws(Failure) -> [String] {
        var others: [String] = []
        for server in servers {
            for name in Self.names(in: try server.answer(to: ["ACL", "USERS"]))
            where ![user, run["admin"]].contains(name) {
                // A name that keeps an escape is not found, and must be listed all the same.
                let flags = try server.send("ACL", "GETUSER", name).prefix { $0 != "\"passwords\"" }
                if !flags.contains("\"off\"") { others.append(name) }
            }
        }
        return others
    }

    /// The quoted words of a line of CSV, which may have commas and quotes. Escapes such as `\xff` stay as they are.
    private static func names(in line: String) -> [String] {
        var names: [String] = []
        var name: String? = nil
        var rest = line[...]
        while let character = rest.popFirst() {
            switch character {
            case "\\" where rest.first == "\"" || rest.first == "\\": name?.append(rest.removeFirst())
            case "\"":
                if let name { names.append(name) }
                name = name == nil ? "" : nil
            default: name?.append(character)
            }
        }
        return names
    }
}
