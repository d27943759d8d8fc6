import DockerJSON
import Model
import Text
import Wire

/// Reads what Docker's JSON says of a service. It checks types and words; the manager checks the rest.
///
/// It takes all that `SpecWriter` writes, and keeps the number and order of mounts, files, networks and ports.
struct SpecReader {
    private let networks: [Network]
    /// The networks that may be named although they are not listed.
    private let knownNames: [String]
    private(set) var spec = ServiceSpec()
    var spellings = Spellings()
    /// Whether the client seems to have read the spec first: every answer has a `Runtime`, which few clients write.
    private(set) var isReadBack = false

    init(_ json: JSON, networks: [Network], heldNetworks: [String]) throws(Failure) {
        self.networks = networks
        knownNames = Network.builtInNames + heldNetworks
        var fields = try JSONFields(json, "")
        spec.name = try fields.string("Name")
        spec.labels = try fields.labels("Labels")
        try readMode(fields.object("Mode"))
        var task = try readTask(fields.object("TaskTemplate"))
        // Their location before API 1.25. As in Swarm, the task's own win.
        let legacy = try fields.objects("Networks")
        if task.networks.isEmpty { task.networks = try legacy.map(readAttachment) }
        var endpoint = try fields.object("EndpointSpec")
        spec.usesDNSRoundRobin = try endpoint.word("Mode", of: "vip", "dnsrr") == "dnsrr"
        task.ports = try endpoint.objects("Ports").map(Self.readPort)
        try endpoint.finish()
        spec.task = task
        spec.update = try readUpdateConfig("UpdateConfig", in: &fields)
        spec.rollback = try readUpdateConfig("RollbackConfig", in: &fields)
        if spec.rollback?.failureAction == .rollback {
            // As in Swarm, a rollback is not rolled back.
            spec.rollback?.failureAction = .pause
            spellings.record("RollbackConfig.FailureAction", "rollback", shown: nil)
        }
        try fields.finish()
    }

    /// Whether the spec has all parts that `insertDefaults` adds, so that they are likely not the user's own.
    var hasInsertedDefaults: Bool {
        let task = spec.task ?? TaskSpec()
        return isReadBack && spec.update != nil && spec.rollback != nil && task.restart != nil
            && task.program?.stopGraceMilliseconds != nil
    }

    private mutating func readMode(_ fields: consuming JSONFields) throws(Failure) {
        var replicated = try fields.object("Replicated")
        var job = try fields.object("ReplicatedJob")
        let global = try fields.object("Global")
        let globalJob = try fields.object("GlobalJob")
        guard [replicated, job, global, globalJob].count(where: \.isPresent) <= 1 else {
            throw Failure(.invalid, "must specify only one service mode")
        }
        if global.isPresent || globalJob.isPresent {
            spec.global = GlobalMode()
            if globalJob.isPresent { spec.job = JobSpec() }
        } else if job.isPresent {
            let concurrent = try job.number("MaxConcurrent") ?? 1
            let total = try job.number("TotalCompletions") ?? concurrent
            spec.job = JobSpec { $0.maxConcurrent = concurrent }
            spec.replicated = ReplicatedMode { $0.replicas = total }
        } else {
            let count = try replicated.number("Replicas") ?? 1
            spec.replicated = ReplicatedMode { $0.replicas = count }
            if spec.cronSwitch != nil { spellings.record("Replicas", count, shown: 0) }
        }
        for part in [replicated, job, global, globalJob] { try part.finish() }
        try fields.finish()
    }

    private mutating func readUpdateConfig(_ key: String, in parent: inout JSONFields) throws(Failure) -> UpdateConfig?
    {
        var fields = try parent.object(key)
        if fields.isEmpty { return nil }
        var config = UpdateConfig()
        config.parallelism = try fields.number("Parallelism") ?? 0
        config.delayMilliseconds = milliseconds(try fields.integer("Delay"), "\(key).Delay")
        config.failureAction =
            try fields.choice("FailureAction", [FailureAction.pause, .continue, .rollback], word: \.dockerWord)
            ?? .pause
        let monitor = milliseconds(try fields.integer("Monitor"), "\(key).Monitor")
        config.monitorMilliseconds = monitor == 0 ? nil : monitor
        config.maxFailureRatio = try fields.ratio("MaxFailureRatio")
        config.order =
            try fields.choice("Order", [UpdateOrder.stopFirst, .startFirst], word: \.dockerWord) ?? .stopFirst
        try fields.finish()
        return config
    }

    mutating func milliseconds(_ nanoseconds: UInt64, _ key: String) -> UInt64 {
        let milliseconds = Spellings.milliseconds(nanoseconds)
        spellings.record(key, nanoseconds, shown: milliseconds.inNanoseconds)
        return milliseconds
    }

    // MARK: - The task

    private mutating func readTask(_ fields: consuming JSONFields) throws(Failure) -> TaskSpec {
        isReadBack = try fields.word("Runtime", of: "container") != nil
        try fields.refuse("PluginSpec", "NetworkAttachmentSpec", why: "a task is a container or a host program")
        var task = try readContainer(fields.object("ContainerSpec"))
        var resources = try fields.object("Resources")
        task.limits = try Self.readResources(resources.object("Limits"), hasPids: true)
        task.reservations = try Self.readResources(resources.object("Reservations"), hasPids: false)
        for key in ["SwapBytes", "MemorySwappiness"] where try resources.integer(key) as Int64 > 0 {
            throw resources.unsupported(key, why: "a service has no settings for swap")
        }
        try resources.finish()
        task.restart = try readRestartPolicy(fields.object("RestartPolicy"))
        task.placement = try readPlacement(fields.object("Placement"))
        task.networks = try fields.objects("Networks").map(readAttachment)
        var driver = try fields.object("LogDriver")
        var logging = LogDriver()
        logging.name = try driver.string("Name")
        logging.options = try driver.labels("Options")
        try driver.finish()
        task.logging = logging == LogDriver() ? nil : logging
        task.forceUpdate = try fields.integer("ForceUpdate")
        try fields.finish()
        return task
    }

    private static func readResources(_ fields: consuming JSONFields, hasPids: Bool) throws(Failure) -> Resources? {
        var resources = Resources()
        resources.cpuNano = try fields.integer("NanoCPUs")
        resources.memoryBytes = try fields.integer("MemoryBytes")
        // -1 means no limit.
        if hasPids { resources.pids = UInt64(clamping: try fields.integer("Pids") as Int64) }
        try fields.refuse(
            "GenericResources", why: "nodes do not count devices", try: "a constraint, and the label conclave.device")
        try fields.finish()
        return fields.isPresent ? resources : nil
    }

    private mutating func readRestartPolicy(_ fields: consuming JSONFields) throws(Failure) -> RestartPolicy? {
        if fields.isEmpty { return nil }
        var policy = RestartPolicy()
        policy.condition =
            try fields.choice("Condition", [RestartCondition.none, .onFailure, .any], word: \.dockerWord) ?? .any
        if let delay = try fields.number("Delay") {
            policy.delayMilliseconds = milliseconds(delay, "RestartPolicy.Delay")
        }
        policy.maxAttempts = UInt32(clamping: try fields.number("MaxAttempts") ?? 0)
        if let window = try fields.number("Window") {
            policy.windowMilliseconds = milliseconds(window, "RestartPolicy.Window")
            if window == 0 { spellings.record("RestartPolicy.Window", window, shown: nil) }
        }
        try fields.finish()
        return policy
    }

    private mutating func readPlacement(_ fields: consuming JSONFields) throws(Failure) -> Placement? {
        var placement = Placement()
        placement.constraints = try fields.strings("Constraints")
        var descriptors: [String] = []
        for var preference in try fields.objects("Preferences") {
            var spread = try preference.object("Spread")
            descriptors.append(try spread.string("SpreadDescriptor"))
            try spread.finish()
            try preference.finish()
        }
        placement.spread = Spellings.spread(descriptors)
        spellings.recordList("Preferences", descriptors, shown: placement.spread)
        let most: UInt64 = try fields.integer("MaxReplicas")
        placement.maxReplicas = spec.global == nil ? most : 0
        spellings.record("MaxReplicas", most, shown: placement.maxReplicas)
        // The docker command adds the image's platforms unasked, so they can't be refused.
        var platforms: [String] = []
        for var platform in try fields.objects("Platforms") {
            platforms.append(try platform.string("OS") + "/" + platform.string("Architecture"))
            try platform.finish()
        }
        spellings.recordList("Platforms", platforms.map { $0.filter { $0 != "," } }, shown: [])
        try fields.finish()
        return placement == Placement() ? nil : placement
    }

    // MARK: - Networks and ports

    private func readAttachment(_ given: JSONFields) throws(Failure) -> NetworkAttachment {
        var fields = given
        var attachment = NetworkAttachment()
        attachment.network = try networkName(fields.string("Target"))
        attachment.aliases = try fields.strings("Aliases")
        try fields.refuse("DriverOpts", why: "the cluster sets its links up itself", try: "the service's sysctls")
        try fields.finish()
        return attachment
    }

    /// Finds a network by ID, then by name, then by the beginning of its ID.
    private func networkName(_ target: String) throws(Failure) -> String {
        if let id = NetworkID(target), id != .none, let found = networks.first(where: { $0.id == id }) {
            return found.name
        }
        if knownNames.contains(target) || networks.contains(where: { $0.name == target }) { return target }
        if let name = knownNames.first(where: { Network.apiID(ofName: $0) == target }) { return name }
        let found = target.utf8.count < leastIDPrefix ? [] : networks.filter { $0.apiID.hasPrefix(target) }
        guard let first = found.first else {
            throw Failure(.notFound, "network \(target.excerpt) not found").because(.noSuchObject)
        }
        guard found.count == 1 else { throw Failure(ambiguous: "network", target, ids: found.map(\.apiID)) }
        return first.name
    }

    private static func readPort(_ given: JSONFields) throws(Failure) -> PortConfig {
        var fields = given
        var port = PortConfig()
        port.name = try fields.string("Name")
        port.isUDP = try fields.word("Protocol", of: "tcp", "udp") == "udp"
        port.target = try fields.integer("TargetPort")
        port.published = try fields.integer("PublishedPort")
        port.isHostMode = try fields.word("PublishMode", of: "ingress", "host") == "host"
        try fields.finish()
        return port
    }
}

extension ServiceSpec {
    /// The label with which the manager may make a job of the service, and choose its replicas.
    var cronSwitch: String? { labels["swarm.cronjob.enable"] }
}
