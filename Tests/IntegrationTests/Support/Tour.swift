import Testing

/// Pages that one test follows in order on the same hosts, so that they share a cluster and an engine.
enum Tour: CaseIterable {
    case importing
    case databases, vault, stores, tokens
    case mainJob, scripts, applications, hostPrograms, jobs, rotation, containers, installation, operations, recovery
    case commands, problems
    case publishing
    case volumes, networks, gateway, data, logins, team, certificates, acme, unlocking, dumps
    case signOn
    case client

    /// The pages, from the repository's root.
    var paths: [String] {
        switch self {
        case .mainJob: ["README.md"]
        case .client: ["proto/WriteClient.md"]
        case .importing: Self.users("Start/ImportSwarm")
        case .scripts: Self.users("Scripts", "Secrets/Report", "Secrets/ValuesInLogs", "Secrets/DataKeys")
        case .problems: Self.users("Monitoring/Problems", "Monitoring/Notifications")
        case .databases: Self.users("Secrets/PostgreSQL", "Secrets/Lockouts", "Secrets/MariaDB", "Secrets/Redis")
        case .vault: Self.users("Secrets/Vault")
        case .stores: Self.users("Secrets/AWS", "Secrets/OtherStores")
        case .tokens:
            Self.users("Secrets/VaultByCertificate", "Secrets/Tokens", "Secrets/TokensAWS", "Secrets/TokenKey")
        case .applications: Self.users("Secrets/Applications")
        case .hostPrograms: Self.users("Services/HostPrograms", "Secrets/Templates")
        case .commands: Self.users("Secrets/FromCommand")
        case .gateway: Self.users("Services/TaskSocket", "Start/DockerClients")
        case .jobs: Self.users("Services/Jobs")
        case .rotation:
            Self.users(
                "Secrets/Rotation", "Secrets/OwnCertificates", "Secrets/Hooks", "Secrets/Schedules",
                "Secrets/SigningKeys",
                "Secrets/WriteSource")
        case .installation: Self.users("Start/Installation", "Secrets/SystemdUnits")
        case .publishing: ["\(Markdown.manual)/Contributors/Publish.md"]
        case .networks: Self.users("Services/PublishPort", "Services/Networks", "Services/CheckNetworks")
        case .logins: Self.users("Start/FromDotEnv", "Services/DeployOrder", "Secrets/ServiceLogins", "Start/Leave")
        case .team: Self.users("Team/AddUser", "Team/Allowances", "Team/CI", "Team/OwnTools", "Team/WhoCan")
        case .signOn: Self.users("Team/SignOn")
        case .certificates: Self.users("Secrets/ServiceCertificates")
        case .acme: Self.users("Secrets/PublicCertificates")
        case .unlocking: Self.users("Cluster/UnlockCommand")
        case .dumps: Self.users("Services/DatabaseBackups")
        case .data: Self.users("Services/Volumes")
        case .volumes: Self.users("Secrets/DockerVolumes")
        case .containers:
            Self.users(
                "Start/FromSwarm", "Services/RunContainer", "Services/Logs", "Services/ReachTask",
                "Services/UpdateService",
                "Services/DeployStack", "Services/Images", "Services/ContainerFiles", "Secrets/Variables",
                "Secrets/SecureStack")
        case .operations:
            Self.users(
                "Cluster/InstallCluster", "Cluster/JoinHost", "Cluster/Settings", "Monitoring/Audit",
                "Monitoring/Metrics", "Secrets/Grants", "Start/Production", "Cluster/Nodes", "Failures/DiskFull")
        case .recovery:
            Self.users("Cluster/InstallCluster", "Cluster/Backups") + ["\(Markdown.manual)/Upgrading.md"]
                + Self.users("Cluster/Keys", "Cluster/LockManagers", "Failures/ManagerLost", "Failures/AllManagersLost")
        }
    }

    private static func users(_ names: String...) -> [String] { names.map { "\(Markdown.manual)/Users/\($0).md" } }

    /// Follows each page, and prints the time that it took.
    func followPages(on hosts: some Hosts) throws {
        for path in paths {
            let text = try Markdown(path).text.replacing("amd64", with: Packages.architecture)
            let page = try Page(Markdown(path, text: text))
            try #require(!page.commands.isEmpty, "\(path) has no commands")
            let time = try ContinuousClock().measure { try page.follow(on: hosts) }
            print("[\(time.components.seconds) s] \(path)")
        }
    }
}
