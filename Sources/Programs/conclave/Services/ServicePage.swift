import DockerJSON
import Model
import Text

/// A service as `service inspect --pretty` shows it: Docker's layout, down to the tabs.
struct ServicePage {
    private var text = "\n"
    /// Nanoseconds since 1970, for ages.
    private let now: Int64

    /// - Parameter object: as `Service.dockerJSON` makes it.
    static func text(_ object: JSON, now: Int64) -> String {
        var page = ServicePage(now: now)
        let spec = object["Spec"] ?? .null
        let task = spec["TaskTemplate"] ?? .null
        page.line("ID:\t\t", object["ID"])
        page.line("Name:\t\t", spec["Name"])
        page.pairs("Labels:", spec["Labels"], between: "=")
        page.mode(spec["Mode"] ?? .null)
        page.job(spec["Schedule"], object["JobStatus"])
        if let status = object["UpdateStatus"] { page.update(status) }
        if object["Stopped"] != nil { page.line("State:\t\t", "stopped with its stack") }
        page.option("Held back:\t", object["HeldBack"]?["Reason"])
        page.placement(task["Placement"] ?? .null)
        page.restart(task["RestartPolicy"] ?? .null)
        page.config("UpdateConfig:", " Update order:      ", spec["UpdateConfig"] ?? .null)
        page.config("RollbackConfig:", " Rollback order:    ", spec["RollbackConfig"] ?? .null)
        page.program(task)
        page.option("Docker API:\t", task["DockerAPI"])
        if let driver = task["LogDriver"] { page.logDriver(driver) }
        page.resources(task["Resources"] ?? .null)
        page.networks(task["Networks"])
        page.endpoint(object["Endpoint"] ?? .null)
        return page.text + "\n"
    }

    private init(now: Int64) { self.now = now }

    // MARK: - Lines

    private mutating func line(_ line: String) { text += line.printableLine + "\n" }

    private mutating func line(_ head: String, _ value: JSON?) {
        switch value {
        case .string(let string): line(head + string)
        case nil, .null: line(head)
        case let other?: line(head + other.text)
        }
    }

    /// Adds a line only if the value is not empty.
    private mutating func option(_ head: String, _ value: JSON?) {
        guard let string = value?.string, !string.isEmpty else { return }
        line(head + string)
    }

    private mutating func words(_ head: String, _ list: JSON?) {
        let words = (list?.array ?? []).compactMap(\.string)
        if !words.isEmpty { line(head + words.map { "\($0) " }.joined()) }
    }

    private static func list(_ list: JSON?) -> String {
        "[" + (list?.array ?? []).compactMap(\.string).joined(separator: " ") + "]"
    }

    private static func duration(_ value: JSON?) -> String { Moments.duration(value?.integer ?? 0) }

    private func ago(_ value: JSON?) -> String {
        guard let text = value?.string, let moment = try? Moments.read(timestamp: text) else { return "" }
        let age = Moments.ago(moment, now: now)
        return age.prefix(1).lowercased() + age.dropFirst()
    }

    // MARK: - Parts

    private mutating func pairs(_ head: String, _ pairs: JSON?, between mark: String, indent: String = " ") {
        guard let pairs = pairs?.object, !pairs.isEmpty else { return }
        line(head)
        for (key, value) in zip(pairs.keys, pairs.values) {
            let text = value.string ?? ""
            line(indent + key + (text.isEmpty ? "" : mark + text))
        }
    }

    private mutating func mode(_ mode: JSON) {
        if let replicated = mode["Replicated"] {
            line("Service Mode:\tReplicated")
            line(" Replicas:\t", replicated["Replicas"])
        } else if let job = mode["ReplicatedJob"] {
            line("Service Mode:\tReplicated Job")
            line(" Total completions: ", job["TotalCompletions"])
            line(" Max concurrent:    ", job["MaxConcurrent"])
        } else {
            line("Service Mode:\t" + (mode["GlobalJob"] == nil ? "Global" : "Global Job"))
        }
    }

    private mutating func job(_ schedule: JSON?, _ status: JSON?) {
        if let schedule {
            line(" Schedule:\t", schedule["Cron"])
            line(" Time zone:\t", schedule["TimeZone"])
            line(" Skip running:\t", schedule["SkipRunning"])
        }
        guard let status else { return }
        line("JobStatus:")
        line(" Runs:\t\t", status["JobIteration"]?["Index"])
        option(" Last run:\t", .string(ago(status["LastExecution"])))
        option(" Next run:\t", status["NextExecution"])
    }

    private mutating func update(_ status: JSON) {
        line("UpdateStatus:")
        line(" State:\t\t", status["State"])
        line(" Started:\t\(ago(status["StartedAt"]))")
        if let completed = status["CompletedAt"] { line(" Completed:\t\(ago(completed))") }
        line(" Message:\t", status["Message"])
    }

    private mutating func placement(_ placement: JSON) {
        line("Placement:")
        if placement["Constraints"]?.array?.isEmpty == false {
            line(" Constraints:\t\(Self.list(placement["Constraints"]))")
        }
        let spread = (placement["Preferences"]?.array ?? []).compactMap { $0["Spread"]?["SpreadDescriptor"]?.string }
        if !spread.isEmpty { line(" Preferences:   [\(spread.map { "spread=\($0)" }.joined(separator: " "))]") }
        if let maxReplicas = placement["MaxReplicas"]?.integer, maxReplicas > 0 {
            line(" Max Replicas Per Node:   \(maxReplicas)")
        }
    }

    /// Adds the restart policy only where it differs from the default, since Docker's page omits it.
    private mutating func restart(_ policy: JSON) {
        let usual = RestartPolicy().dockerJSON
        guard policy != usual else { return }
        line("RestartPolicy:")
        line(" Condition:\t", policy["Condition"])
        line(" Delay:\t\t\(Self.duration(policy["Delay"]))")
        if policy["MaxAttempts"] != usual["MaxAttempts"] { line(" Max attempts:\t", policy["MaxAttempts"]) }
        if policy["Window"] != usual["Window"] { line(" Window:\t\(Self.duration(policy["Window"]))") }
    }

    /// Adds the program's settings that differ from their defaults.
    private mutating func surroundings(_ program: JSON) {
        let usual = ProgramSpec().dockerMembers
        option(" Hostname:\t", program["Hostname"])
        words(" Hosts:\t\t", program["Hosts"])
        if program["StopSignal"] != usual["StopSignal"] { line(" Stop signal:\t", program["StopSignal"]) }
        if program["StopGracePeriod"] != usual["StopGracePeriod"] {
            line(" Stop grace period: \(Self.duration(program["StopGracePeriod"]))")
        }
        for option in PlainOption.all where program[option.dockerName] == true {
            if let title = option.title { line(" \(title)true") }
        }
    }

    private mutating func runtime(_ program: JSON) {
        words(" DNS:\t\t", program["DNSConfig"]?["Nameservers"])
        words(" DNS search:\t", program["DNSConfig"]?["Search"])
        words(" DNS options:\t", program["DNSConfig"]?["Options"])
        for option in PlainOption.all {
            guard let title = option.title, let value = program[option.dockerName], value.bool == nil else { continue }
            let shown =
                if case .size = option.field { JSON.string(Quantities.bytes(value.integer ?? 0)) } else { value }
            if shown != "" { line(" \(title)", shown) }
        }
        for device in program["Devices"]?.array ?? [] {
            let parts = ["PathOnHost", "PathInContainer", "CgroupPermissions"].compactMap { device[$0]?.string }
            line(" Device:\t" + parts.joined(separator: ":"))
        }
        pairs("SysCtls:", program["Sysctls"], between: ": ")
    }

    private mutating func logDriver(_ driver: JSON) {
        line("Log Driver:")
        line(" Name:\t\t", driver["Name"])
        pairs(" LogOpts:", driver["Options"], between: ":       ", indent: "  ")
    }

    private mutating func ulimits(_ limits: JSON?) {
        guard let limits = limits?.array, !limits.isEmpty else { return }
        line("Ulimits:")
        for limit in limits {
            line(" \(limit["Name"]?.string ?? ""): \(limit["Soft"]?.integer ?? 0):\(limit["Hard"]?.integer ?? 0)")
        }
    }

    private mutating func config(_ head: String, _ order: String, _ config: JSON) {
        line(head)
        line(" Parallelism:\t", config["Parallelism"])
        if let delay = config["Delay"]?.integer, delay > 0 { line(" Delay:\t\t\(Moments.duration(delay))") }
        line(" On failure:\t", config["FailureAction"])
        line(" Monitoring Period: \(Self.duration(config["Monitor"]))")
        line(" Max failure ratio: ", config["MaxFailureRatio"])
        line(order, config["Order"])
    }

    private mutating func program(_ task: JSON) {
        let isContainer = task["ContainerSpec"] != nil
        let program = task["ContainerSpec"] ?? task["ProgramSpec"] ?? .null
        line(isContainer ? "ContainerSpec:" : "ProgramSpec:")
        option(" Image:\t\t", program["Image"])
        words(isContainer ? " Entrypoint:\t" : " Program:\t", program["Command"])
        words(" Args:\t\t", program["Args"])
        words(" Env:\t\t", program["Env"])
        option(" Dir:\t\t", program["Dir"])
        if let usesInit = program["Init"] { line(" Init:\t\t", usesInit) }
        option(" User: ", program["User"])
        words(" Groups:\t", program["Groups"])
        surroundings(program)
        runtime(program)
        capabilities(program)
        ulimits(program["Ulimits"])
        mounts(program["Mounts"])
        files("Configs:", "ConfigName", program["Configs"])
        files("Secrets:", "SecretName", program["Secrets"])
        if let shared = program["Reaction"] {
            line("Reaction:")
            reaction(shared)
        }
        if let health = program["Healthcheck"] { self.health(health) }
    }

    private mutating func capabilities(_ program: JSON) {
        let added = program["CapabilityAdd"]?.array ?? []
        let dropped = program["CapabilityDrop"]?.array ?? []
        guard !added.isEmpty || !dropped.isEmpty else { return }
        line("Capabilities:")
        if !added.isEmpty { line(" Add: \(added.compactMap(\.string).joined(separator: ", "))") }
        if !dropped.isEmpty { line(" Drop: \(dropped.compactMap(\.string).joined(separator: ", "))") }
    }

    private mutating func mounts(_ mounts: JSON?) {
        guard let mounts = mounts?.array, !mounts.isEmpty else { return }
        line("Mounts:")
        for mount in mounts {
            line(" Target:\t", mount["Target"])
            line("  Source:\t", mount["Source"])
            line("  ReadOnly:\t", mount["ReadOnly"])
            line("  Type:\t\t", mount["Type"])
        }
    }

    private mutating func files(_ head: String, _ name: String, _ references: JSON?) {
        guard let references = references?.array, !references.isEmpty else { return }
        line(head)
        for reference in references {
            if let variable = reference["Env"] {
                line(" Variable:\t", variable["Name"])
            } else {
                line(" Target:\t", reference["File"]?["Name"])
            }
            let version = reference["Version"]?.integer ?? 0
            line("  Source:\t" + (reference[name]?.string ?? "") + (version > 0 ? "@\(version)" : ""))
            reaction(reference)
        }
    }

    private mutating func reaction(_ reaction: JSON) {
        option("  On change:\t", reaction["OnChange"])
        words("  Verify:\t", reaction["Verify"])
    }

    private mutating func health(_ health: JSON) {
        line("Healthcheck:")
        line(" Interval = \(Self.duration(health["Interval"]))")
        line(" Retries = ", health["Retries"])
        line(" StartPeriod = \(Self.duration(health["StartPeriod"]))")
        line(" Timeout =\t\(Self.duration(health["Timeout"]))")
        line(" Tests:")
        line("\t Test = \((health["Test"]?.array ?? []).compactMap(\.string).joined(separator: " "))")
    }

    private mutating func resources(_ resources: JSON) {
        line("Resources:")
        for (head, key) in [(" Reservations:", "Reservations"), (" Limits:", "Limits")] {
            let cpu = resources[key]?["NanoCPUs"]?.integer ?? 0
            let memory = resources[key]?["MemoryBytes"]?.integer ?? 0
            let pids = resources[key]?["Pids"]?.integer ?? 0
            guard cpu > 0 || memory > 0 || pids > 0 else { continue }
            line(head)
            if cpu > 0 { line("  CPU:\t\t\(JSON.number(Double(cpu) / 1e9).text)") }
            if memory > 0 { line("  Memory:\t\(Quantities.bytes(memory))") }
            if pids > 0 { line("  PIDs:\t\t\(pids)") }
        }
    }

    private mutating func networks(_ networks: JSON?) {
        let names = (networks?.array ?? []).compactMap { $0["Target"]?.string }
        if !names.isEmpty { line("Networks: \(names.joined(separator: " "))") }
    }

    private mutating func endpoint(_ endpoint: JSON) {
        line("Endpoint Mode:\t", endpoint["Spec"]?["Mode"])
        words("Virtual IPs:\t", .array((endpoint["VirtualIPs"]?.array ?? []).compactMap { $0["Addr"] }))
        guard let ports = endpoint["Ports"]?.array, !ports.isEmpty else { return }
        line("Ports:")
        for port in ports {
            line(" PublishedPort = ", port["PublishedPort"] ?? 0)
            for key in ["Protocol", "TargetPort", "PublishMode"] { line("  \(key) = ", port[key]) }
            option("  HostIP = ", port["HostIP"])
        }
    }
}
