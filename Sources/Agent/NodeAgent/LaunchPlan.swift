import DockerJSON
import DomainNames
import Meanings
import Model
import Platform
import Worker

/// Translates a task into the users, paths and numbers that its runner and its file system need on this node.
struct LaunchPlan: Sendable {
    var options: AgentDriver.Options

    /// The default `PATH` of a task.
    static let path = LaunchLimits.searchPath

    /// As in `TaskLaunch`.
    var maskedPaths: [String] { [options.stateDirectory, options.runDirectory] + options.maskedPaths }

    /// A host program's user: the one that its service names, or else the service's own user from the node's range.
    ///
    /// - Throws: when a named user or group does not exist, or is not allowed.
    func user(of task: StoredTask, in files: any Files) throws(SystemError) -> UserTable.User {
        let named = task.spec?.program?.user ?? ""
        let own = options.users.user(ordinal: task.userOrdinal, base: task.userBase)
        guard readsUserTable(task) else { return own }
        var user = named.isEmpty ? own : try UserTable.resolveUser(named, in: files)
        for group in task.spec?.program?.groups ?? [] { user.groups.append(try UserTable.group(group, in: files)) }
        return try options.users.allowedUser(user, in: files)
    }

    /// Whether `user` has files to read, which takes a while.
    func readsUserTable(_ task: StoredTask) -> Bool {
        guard task.spec?.container == nil, let program = task.spec?.program else { return false }
        return !program.user.isEmpty || !program.groups.isEmpty
    }

    /// - Throws: for an unknown stop signal.
    func launch(
        of task: StoredTask, as user: UserTable.User, folders: TaskFolders?
    ) throws(SystemError) -> TaskLaunch {
        let program = task.spec?.program ?? ProgramSpec()
        guard let stopSignal = SignalName.number(program.stopSignal) else {
            throw SystemError("start a task", detail: "unknown signal \(program.stopSignal)")
        }
        var launch = TaskLaunch()
        launch.task = task.id
        launch.service = task.serviceID
        launch.name = task.name
        launch.serviceName = task.serviceName
        launch.spec = task.spec ?? TaskSpec()
        if let image = task.image { launch.spec.container?.image = image }
        launch.spec.addDockerLabels(of: task)
        // On a local network, the engine answers the service's names. It also answers a container's host name, which a
        // template may have made into another service's name.
        let isWithheld = { (name: String) in ServiceDomain.withholds(name, from: task.serviceName) }
        let names = [task.serviceName, ServiceDomain.name(of: task.serviceName)] + task.aliases
        for (index, joined) in launch.spec.networks.enumerated() where !Network.builtInNames.contains(joined.network) {
            launch.spec.networks[index].aliases += names.filter { !joined.aliases.contains($0) }
            launch.spec.networks[index].aliases.removeAll(where: isWithheld)
            launch.spec.networks[index].links = task.links
        }
        launch.arguments = program.command + program.arguments
        launch.uid = user.uid
        launch.gid = user.gid
        launch.groups = user.groups
        launch.directory = program.directory.isEmpty ? nil : program.directory
        launch.hostname = program.hostname.isEmpty || isWithheld(program.hostname) ? task.id.short : program.hostname
        launch.environment = environment(program, hostname: launch.hostname)
        launch.limits = limits(task)
        launch.networks = task.networks
        launch.stopSignal = stopSignal
        launch.earlierImage = task.earlierImage
        launch.mayPassOn = task.mayPassOn
        if task.kind == .service, task.slot > 0, task.spec?.container != nil {
            var keeping = VolumeKeeping()
            keeping.hasPeers = task.hasPeers
            keeping.places = task.places
            keeping.handsOnAll = true
            keeping.rules = task.volumeRules
            launch.keeping = keeping
        }
        launch.usesEngineLogs = !task.earlier.ignoresEngineLogs && launch.spec.logging == nil
        launch.keepsSwarm = task.earlier.seesEngineSwarm
        launch.secretsDirectory = folders?.secrets
        launch.configsDirectory = folders?.configs
        launch.stateDirectory = options.folder(of: task.id)
        launch.logPath = options.logPath(of: task.id)
        launch.bindGuard = task.bindGuard
        launch.bindsDirectory = "\(options.runDirectory)/binds"
        launch.maskedPaths = maskedPaths
        return launch
    }

    /// The launch of a task that has ended, which only locates its output.
    func endedLaunch(_ task: TaskID) -> TaskLaunch {
        var launch = TaskLaunch()
        launch.task = task
        launch.logPath = options.logPath(of: task)
        return launch
    }

    private func environment(_ program: ProgramSpec, hostname: String) -> [String] {
        var words = program.plainEnvironment
        for word in [Self.path, "HOSTNAME=\(hostname)"] {
            let name = word.prefix { $0 != "=" } + "="
            if !words.contains(where: { $0.hasPrefix(name) }) { words.append(word) }
        }
        return words
    }

    private func limits(_ task: StoredTask) -> TaskLimits {
        func given(_ value: UInt64?) -> UInt64? { value == 0 ? nil : value }
        var limits = TaskLimits(
            memoryBytes: given(task.spec?.limits?.memoryBytes), processes: given(task.spec?.limits?.pids),
            nanoCPUs: given(task.spec?.limits?.cpuNano))
        limits.forbidsSwap = requiresMemory(task)
        return limits
    }

    func requiresMemory(_ task: StoredTask) -> Bool { task.spec?.memory != .preferred }

    // MARK: - Files

    /// The files of a generation with their owners: those of the target, else the task's user.
    ///
    /// By default only its user may read a process's files; in a container all users may, as in Swarm, and so in a grant.
    ///
    /// - Throws: for an owner that is not a number.
    func ownedFiles(
        _ published: [PublishedFile], of spec: TaskSpec?, uid: UInt32, gid: UInt32
    ) throws(SystemError) -> [TaskFile] {
        let usualMode: UInt32 = spec?.container == nil && spec?.grant == nil ? 0o400 : 0o444
        // A container's IDs are counted from those of its user 0.
        let base: (uid: UInt32, gid: UInt32) = spec?.container == nil ? (0, 0) : (uid, gid)
        var files: [TaskFile] = []
        for file in published {
            let content: TaskFile.Content =
                switch file.content {
                case .secret(let box): .secret(box)
                case .config(let bytes): .config(bytes)
                }
            // A program that `exec` runs as another user gets the variables too.
            let mode = file.target.isVariable ? 0o444 : file.target.mode == 0 ? usualMode : file.target.mode
            for location in file.target.locations(in: file.isSecret ? .secrets : .configs) {
                files.append(
                    TaskFile(
                        path: location.path, in: location.tree, content: content,
                        uid: try Self.owner(file.target.uid, above: base.uid, else: uid),
                        gid: try Self.owner(file.target.gid, above: base.gid, else: gid),
                        mode: mode))
                files[files.count - 1].watched = file.watched
            }
        }
        return files
    }

    private static func owner(_ text: String, above base: UInt32, else own: UInt32) throws(SystemError) -> UInt32 {
        if text.isEmpty { return own }
        guard let number = UserTable.number(text) else {
            throw SystemError("write a task's files", detail: "the owner \(text) is not a number")
        }
        guard number <= UInt32.max - base else {
            throw SystemError("write a task's files", detail: "the owner \(text) is outside the range of IDs")
        }
        return base + number
    }
}
