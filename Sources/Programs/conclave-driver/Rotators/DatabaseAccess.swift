import DriverContract

/// How a rotator reaches its server, and as whom.
struct DatabaseAccess {
    enum TLS {
        /// Encrypted if the client and the server both do that by default, and never verified.
        case standard
        case off
        /// The server's certificate must come from this authority. All clients but redis-cli check its name too.
        case verified(authority: String)
    }

    var host: String
    var port: String
    var admin: Login
    let tls: TLS
    let clientCertificate: (certificate: String, key: String)?

    static let loginAdvice =
        "check --driver-opt admin=USER and --seed password=SECRET; in a stack file, driver_opts and x-seeds"
    static let tryLoginAdvice = "if only the managers may not log in, add --driver-opt try-login=false"

    /// For the rotators that create a user for each version.
    static let userSettings: [Setting] = [
        .boolean("try-login", "whether to test each login before any task gets it, and every few minutes afterwards")
            .explained(
                """
                Set it to false if the server admits the application only from other hosts, or only with a \
                client certificate.
                """),
        Setting(
            "try-hosts", "replicas and poolers at which each login must work too, as HOST[:PORT],…", defaultValue: ""
        )
        .explained(
            """
            No task gets a login before it works at all of them. The driver waits for up to five \
            minutes.
            """),
        .boolean("end-connections", "whether to close the connections of a login when it is retired"),
        .boolean("remake", "whether to re-create a login that has stopped working", defaultValue: false),
    ]

    /// - Parameter hostNote: what is special about `host` for this database.
    static func settings(port: String, admin: String, hostNote: String) -> [Setting] {
        let hostDetails = "Every manager's host must be able to reach a server outside the cluster. \(hostNote)"
        return [
            Setting("host", "the server's service, name or address, or the path of its socket").explained(hostDetails),
            Setting("port", "the server's port", .port, defaultValue: port),
            Setting("admin", "the administrator's name", defaultValue: admin),
            Setting("password", "the administrator's password", .secret, defaultValue: ""),
            Setting(
                "tls", "whether to require TLS with a verified certificate", .choice(["true", "false"]),
                defaultValue: ""
            ).explained(
                """
                With true, the certificate must come from the authority in ca or ca-file, or else from one that the \
                system trusts; false turns TLS off. \
                Giving ca, ca-file or cert implies true. A new secret needs one of these settings, unless its server is a \
                service of the cluster or runs on the leader's host. With none of them, the client's default \
                applies, and the server is not verified.
                """),
        ] + Setting.authority + Setting.clientCertificate
    }

    /// - Parameter takesPorts: whether `host` is a list for `servers(in:)`.
    init(_ run: DriverRun, takesPorts: Bool = false) throws(Failure) {
        host = run["host"]
        port = run["port"]
        admin = Login(name: run["admin"], password: run["password"])
        clientCertificate = try run.clientCertificate()
        switch (run["tls"], try run.authorityPath()) {
        case ("false", nil) where clientCertificate == nil: tls = .off
        case ("false", _): throw Failure("tls=false excludes ca, ca-file and cert")
        case (_, let path?): tls = .verified(authority: path)
        case ("", nil) where clientCertificate == nil: tls = .standard
        case (_, nil): tls = .verified(authority: "/etc/ssl/certs/ca-certificates.crt")
        }
        let hasPort = !takesPorts && host.split(separator: ",").contains { $0.count { $0 == ":" } == 1 }
        guard isSocket || !(hasPort || host.contains("/")) else {
            throw Failure("host has a port, or is a URL", try: "--driver-opt host=NAME --driver-opt port=NUMBER")
        }
    }

    var isSocket: Bool { host.hasPrefix("/") }

    /// PostgreSQL's client takes a list of hosts.
    func checkHostIsAllowed() throws(Failure) {
        for name in host.split(separator: ",", omittingEmptySubsequences: false) {
            try LoopbackGuard.checkHost(name.trimmingPrefix(" "))
        }
    }

    /// Without verified TLS, whoever is on the way to a server can pose as that server, and learn the administrator's
    /// password. So a new secret must choose, before any password is sent. An existing one keeps working as it did.
    ///
    /// - Parameter lists: the settings that name servers.
    func checkTLSIsChosen(in run: DriverRun, for product: String, lists: [String]) throws(Failure) {
        guard run.isNew, case .standard = tls else { return }
        for setting in lists {
            for server in try servers(in: run[setting]) where DriverRun.addresses(ofService: server.host) == nil {
                try server.checkHostIsAllowed()
                // PostgreSQL's client takes a name with an @ as an abstract socket.
                guard !server.isSocket, !server.host.hasPrefix("@") else { continue }
                let name = run.quotable(setting) == nil ? "a server of the seed \(setting)" : server.host
                let addresses = HostAddress.resolve(server.host)
                guard !addresses.isEmpty else {
                    throw server.unreachable(product, why: "no address is known for \(name)")
                }
                guard !addresses.allSatisfy(\.isOfThisHost) else { continue }
                throw Failure(
                    "\(name) is outside the cluster and this host, so the driver needs the setting tls",
                    why: "without verified TLS, anyone on the way could pose as \(product) and learn its passwords",
                    try: "add --driver-opt tls=true, with --seed ca=SECRET for a private authority; "
                        + "or, on a network that you trust, --driver-opt tls=false")
            }
        }
    }

    /// The same access to each server of a list such as `replica, pooler:6432`.
    func servers(in list: String) throws(Failure) -> [DatabaseAccess] {
        try list.split(separator: ",").map { (item) throws(Failure) in
            var access = self
            access.host = String(item.trimmingPrefix(" "))
            let parts = access.host.split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count == 2, !access.isSocket else { return access }
            guard !parts[0].isEmpty, UInt16(parts[1]) ?? 0 > 0 else {
                throw Failure("a server of a list is not HOST or HOST:PORT")
            }
            access.host = String(parts[0])
            access.port = String(parts[1])
            return access
        }
    }

    /// The failure of a connection that no server has answered.
    func unreachable(_ product: String, why: String) -> Failure {
        let isPlainName = !host.contains { "./:".contains($0) } && host != "localhost"
        let advice =
            if DriverRun.addresses(ofService: host) != nil {
                "check port, and that the service listens on all of its addresses"
            } else if isPlainName {
                "check host, port and tls; for a service, host is its key in the same stack, or its full name in conclave service ls"
            } else {
                "check host, port and tls; every manager's host must reach the server"
            }
        return Failure("\(product) can't be reached", why: why, try: advice, exit: .away)
    }
}
