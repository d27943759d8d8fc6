/// How a rotator reaches its server, and as whom.
struct DatabaseAccess {
    enum TLS {
        /// Whatever the client does by itself.
        case standard
        case off
        /// The server's certificate must come from this authority. All clients but redis-cli check its name too.
        case verified(authority: String)
    }

    var host: String
    let port: String
    let admin: Login
    let tls: TLS

    static let loginAdvice = "check --driver-opt admin=USER and --seed password=SECRET"
    static let reachAdvice = "check host, port and tls; every manager's host must reach the server"
    static let trialAdvice = "if only the managers may not log in, add --driver-opt try-login=false"

    /// For the rotators that make a user for each version.
    static let userSettings: [Setting] = [
        .truth("try-login", "whether a new login is tried before any task gets it"),
        .truth("end-connections", "whether the connections of a retired login are ended"),
    ]

    static func settings(port: String, admin: String) -> [Setting] {
        [
            Setting("host", "the server's name or address, or the path of its socket"),
            Setting("port", "the server's port", .port, standard: port),
            Setting("admin", "the administrator's name", standard: admin),
            Setting("password", "the administrator's password", .secret, standard: ""),
            Setting("tls", "true demands a valid certificate, as ca does", .choice(["true", "false"]), standard: ""),
        ] + Setting.authority
    }

    init(_ run: DriverRun) throws(Failure) {
        host = run["host"]
        port = run["port"]
        admin = Login(name: run["admin"], password: run["password"])
        switch (run["tls"], try run.authorityPath()) {
        case ("false", nil): tls = .off
        case ("false", _): throw Failure("tls=false excludes ca and ca-file")
        case (_, let path?): tls = .verified(authority: path)
        case ("true", nil): tls = .verified(authority: "/etc/ssl/certs/ca-certificates.crt")
        case (_, nil): tls = .standard
        }
        let hasPort = host.split(separator: ",").contains { $0.count { $0 == ":" } == 1 }
        guard isSocket || !(hasPort || host.contains("/")) else {
            throw Failure("host has a port, or is a URL", try: "--driver-opt host=NAME --driver-opt port=NUMBER")
        }
    }

    var isSocket: Bool { host.hasPrefix("/") }
}
