// Keeps the servers that log in to each other with the rotated password linked; see `RedisReplication`.

extension RedisRotator {
    /// Gives the servers that log in with the retiring password the newest one that all servers accept.
    ///
    /// - Throws: if a replica could be cut off, so that the password stays valid.
    func handOverLinks() throws(Failure) {
        func isRetiring(_ password: String) -> Bool { RedisPassword.hash(password.utf8).hasPrefix(run.handle) }
        let others = try run.validVersions().map(\.value).filter { !isRetiring($0) }
        // A secret that is being removed needs no successor.
        guard !others.isEmpty else { return }
        var links: [RedisReplication] = []
        for server in servers {
            if let link = try RedisReplication(of: server, as: user) {
                if link.password.map(isRetiring) == true { links.append(link) }
            } else if servers.count > 1, try findUser(at: server).mayReplicate {
                throw Failure(
                    "the driver can't read masterauth at \(server.name)",
                    why: "a replica may log in with this password",
                    try: "give the administrator +config|get +config|set +info")
            }
        }
        guard let first = links.first else { return }
        let accepted = try servers.map { (server) throws(Failure) in try findUser(at: server).hashes }
        let successor = others.first { password in
            accepted.allSatisfy { $0.contains(RedisPassword.hash(password.utf8)) }
        }
        guard let successor else {
            throw Failure(
                "Redis at \(first.server.name) logs in to its primary with this password",
                why: "no other one works at all servers", try: "rotate the secret again")
        }
        for link in links { try changeLogin(of: link, to: successor) }
    }

    /// Mends a server that has come back with a retired password from its file, and reports a replica without a link.
    ///
    /// - Parameter valid: the hashes of the passwords that are not retired.
    /// - Returns: warnings.
    func checkReplication(with present: String, valid: [String]) throws(Failure) -> [String] {
        guard servers.count > 1 else { return [] }
        var warnings: [String] = []
        let links = try servers.map { (server) throws(Failure) in try RedisReplication(of: server, as: user) }
            .compactMap(\.self)
        // The password for a primary that is not listed may be another secret's.
        let hasPrimary = links.contains(where: \.isPrimary)
        for link in links {
            if hasPrimary, let password = link.password, RedisPassword.isInvented(password),
                !valid.contains(RedisPassword.hash(password.utf8))
            {
                try changeLogin(of: link, to: present)
            } else if link.isCutOff {
                warnings.append(
                    "the replica at \(link.server.name) has no link to its primary, and serves old data; its log says why"
                )
            }
        }
        return warnings
    }

    private func changeLogin(of link: RedisReplication, to password: String) throws(Failure) {
        try link.logIn(with: password)
        // An ACL file does not have this setting.
        guard run["save"] == "rewrite" else { return try saveUsers(at: link.server) }
        try link.server.send("CONFIG", "REWRITE")
    }
}
