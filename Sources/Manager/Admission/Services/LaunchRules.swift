import Meanings
import Model
import SharedRules
import Text
import Wire

/// Finds what would keep a spec's tasks from starting on every node, so that no healthy task is stopped for them.
///
/// What differs between nodes, such as their files, accounts and engines, is left to the node. A variable's value and
/// an argument may be a password, and are never quoted.
package struct LaunchRules {
    private let task: TaskSpec
    /// With the placeholders of a sample task filled in.
    private let program: ProgramSpec
    private(set) var faults: [Failure] = []

    private static let configAdvice = "put large data into a config or a secret"

    init(_ spec: ServiceSpec) {
        task = spec.task ?? TaskSpec()
        let written = task.program ?? ProgramSpec()
        // Apply refuses a malformed placeholder.
        program = (try? Placeholders(tryOut: spec).filled(written)) ?? written
        checkCommands()
        checkPaths()
        checkOwners()
        checkMessage()
        checkCount(task.limits?.pids ?? 0, "processes as its limit", most: LaunchLimits.processes)
        for ulimit in program.ulimits where ulimit.name == "nofile" {
            checkCount(ulimit.hard, "open files as its limit", most: LaunchLimits.openFiles)
        }
        if task.container == nil { checkSandbox() } else { checkContainer() }
    }

    private mutating func refuse(_ message: String, why: String = "", try advice: String) {
        faults.append(Failure(.invalid, message, why: why, try: advice))
    }

    private mutating func checkCount<Count: BinaryInteger>(
        _ count: Count, _ what: String, most: Count, why: String = "no node could start such a task",
        try advice: String = "fewer of them"
    ) {
        if count > most {
            refuse("the service has \(count) \(what); at most \(most) are allowed", why: why, try: advice)
        }
    }

    private mutating func checkText(_ text: String, _ what: @autoclosure () -> String, most: Int, try advice: String) {
        if text.utf8.count > most {
            refuse(
                "\(what()) has \(text.utf8.count) bytes; at most \(most) are allowed",
                why: "that is the limit in Linux",
                try: advice)
        } else if text.utf8.contains(0) {
            refuse("\(what()) has a zero byte", why: "Linux treats that as the end of a string", try: "remove it")
        }
    }
}

// MARK: - Every task

extension LaunchRules {
    private mutating func checkCommands() {
        for variable in program.environment where variable.utf8.count > LaunchLimits.wordBytes {
            let name = variable.utf8.contains(UInt8(ascii: "=")) ? String(variable.prefix { $0 != "=" }) : ""
            checkText(variable, "the variable \(name.quoted)", most: LaunchLimits.wordBytes, try: Self.configAdvice)
        }
        var commands = [
            ("the command", program.command + program.arguments),
            ("the health check", Array((program.health?.test ?? []).dropFirst())),
        ]
        let reactions: [Reaction?] = program.secrets.map(\.reaction) + program.configs.map(\.reaction)
        for case let reaction? in reactions + [program.reaction] {
            commands += [("a verify command", reaction.verify), ("an on-change command", reaction.command)]
        }
        let room = Self.executionRoom(of: program)
        let environment = Self.stackBytes(of: program.environment)
        for (what, words) in commands {
            for (index, word) in words.enumerated() {
                checkText(word, "word \(index + 1) of \(what)", most: LaunchLimits.wordBytes, try: Self.configAdvice)
            }
            checkCount(
                environment + Self.stackBytes(of: words), "bytes in its variables and \(what)", most: room,
                why: "Linux gives them a quarter of the ulimit stack", try: Self.configAdvice)
        }
    }

    /// The bytes that a program's arguments and variables may take.
    static func executionRoom(of program: ProgramSpec) -> Int {
        let stack = program.ulimits.last { $0.name == "stack" }?.soft ?? LaunchLimits.usualStackBytes
        let bounds = LaunchLimits.executionBytes
        return stack < 0 ? bounds.upperBound : min(max(Int(stack / 4), bounds.lowerBound), bounds.upperBound)
    }

    /// The bytes that words take on a new program's stack, where each has a final zero and a pointer.
    static func stackBytes(of words: [String]) -> Int { words.reduce(0) { $0 + $1.utf8.count + 9 } }

    /// A task is sent to its node in one message, in which each file has a copy of the service's reaction.
    private mutating func checkMessage() {
        let copies = (program.reaction?.encodedSize ?? 0) * (program.secrets.count + program.configs.count)
        checkCount(
            program.encodedSize + copies, "bytes in each task",
            most: StoreLimits.specBytes + StoreLimits.filledTogetherBytes,
            why: "its verify and on-change commands count once for each secret and config",
            try: "put a long script into a config")
    }

    private mutating func checkPaths() {
        checkPath(program.directory, "the working directory")
        // A whole command line that was given as one word may hold a password.
        checkPath(program.command.first ?? "", "the program's path")
        for mount in program.mounts {
            checkPath(mount.target, "the mount target \(mount.target.quoted)")
            if mount.type == .bind { checkPath(mount.source, "the mount source \(mount.source.quoted)") }
        }
    }

    private mutating func checkPath(_ path: String, _ what: @autoclosure () -> String) {
        checkText(path, what(), most: LaunchLimits.pathBytes, try: "a shorter path")
        guard let name = path.pathParts.first(where: { $0.utf8.count > StoreLimits.componentBytes }) else { return }
        checkText(name, "a name in \(what())", most: StoreLimits.componentBytes, try: "a shorter name")
    }

    private mutating func checkOwners() {
        func isDecimal(_ text: String) -> Bool { text.utf8.allSatisfy { (0x30...0x39).contains($0) } }
        let targets = program.secrets.compactMap(\.target) + program.configs.compactMap(\.target)
        // Apply refuses an owner that is not a number; a user or a group may be a name.
        let owners = targets.flatMap { [$0.uid, $0.gid] }.filter { UInt32($0) != nil }
        let users = (program.user.split(separator: ":").map(String.init) + program.groups).filter(isDecimal)
        for id in owners + users where !isDecimal(id) || UInt32(id) ?? .max == .max {
            refuse("invalid user or group ID \(id.quoted)", try: "a number from 0 to \(UInt32.max - 1), without a sign")
        }
    }
}

// MARK: - Host programs

extension LaunchRules {
    /// Checks the limits of the sandbox in which a host program runs. The variables that it adds count too.
    private mutating func checkSandbox() {
        let hostname = program.hostname.isEmpty ? TaskID(high: 1, low: 1).short : program.hostname
        // Only the node knows a named user's home.
        let home = program.user.isEmpty ? "/tmp" : String(repeating: "/", count: StoreLimits.componentBytes)
        let added = [LaunchLimits.searchPath, "HOSTNAME=\(hostname)", "HOME=\(home)"].filter { variable in
            let name = String(variable.prefix { $0 != "=" }) + "="
            return !program.environment.contains { $0.hasPrefix(name) }
        }
        let environment = program.environment + added
        let why = "that is the limit of a host program's sandbox; PATH, HOSTNAME and HOME count too"
        checkCount(environment.count, "variables", most: LaunchLimits.variables, why: why, try: Self.configAdvice)
        checkCount(
            environment.reduce(0) { $0 + $1.utf8.count + 1 }, "bytes in its environment",
            most: LaunchLimits.environmentBytes, why: why, try: Self.configAdvice)
        checkCount(
            program.command.count + program.arguments.count + program.hiddenVariables.count, "words in its command",
            most: LaunchLimits.commandWords)
        checkCount(program.groups.count, "groups", most: LaunchLimits.groups)
        if program.user.hasPrefix(":") || program.user.hasSuffix(":") {
            refuse("invalid user \(program.user.quoted)", try: "USER, or USER:GROUP")
        }
        checkCount(program.ulimits.count, "ulimits", most: LaunchLimits.ulimits)
        if program.ulimits.contains(where: { $0.name == "nofile" && $0.hard == -1 }) {
            refuse(
                "a host program can't have unlimited open files", why: "Linux allows no more than fs.nr_open",
                try: "a number, such as nofile=1048576")
        }
        for mount in program.mounts { checkSandboxMount(mount) }
    }

    private mutating func checkSandboxMount(_ mount: Mount) {
        let target = mount.target.pathParts
        let source = mount.source.pathParts
        let reserved = LaunchLimits.reservedPaths.first {
            target.starts(with: $0.pathParts) || $0.pathParts.starts(with: target)
        }
        if let reserved {
            refuse(
                "nothing can be mounted at \(mount.target.quoted)",
                why: "a host program's sandbox reserves \(reserved)", try: "another target, or run an image")
        }
        guard mount.type == .bind else { return }
        if !["", "rprivate"].contains(mount.propagation) {
            refuse(
                "a host program supports only rprivate mount propagation, not \(mount.propagation.quoted)",
                try: "leave it out, or run an image")
        }
        let isInProc = source.first == "proc" && !source.contains("..")
        if source.isEmpty || source == ["run"] || isInProc {
            refuse(
                "\(mount.source.quoted) would expose a daemon's own directory or the host's processes to the task",
                try: "mount only the folder that the program needs")
        }
    }
}

// MARK: - Containers

extension LaunchRules {
    /// The beginnings of the kernel's settings that belong to a namespace.
    private static let ownSysctls = [
        "net.", "fs.mqueue.", "user.", "kernel.msg", "kernel.sem", "kernel.shm", "kernel.domainname", "kernel.hostname",
        "kernel.ns_last_pid",
    ]

    private mutating func checkContainer() {
        for (name, _) in program.sysctls {
            let dotted = String(name.map { $0 == "/" ? "." : $0 })
            guard !Self.ownSysctls.contains(where: { dotted.hasPrefix($0) }) else { continue }
            refuse(
                "a container can't have the sysctl \(name.quoted)", why: "that setting is one for the whole host",
                try: "set it on the hosts, in /etc/sysctl.d")
        }
        for line in program.hosts {
            let address = String(line.prefix { $0 != " " })
            let bare = String(address.prefix { $0 != "%" }).filter { !"[]".contains($0) }
            guard address != "host-gateway", IPAddress(bare) == nil else { continue }
            refuse("invalid IP address in add-host: \(address.quoted)", try: "HOST:ADDRESS, or HOST:host-gateway")
        }
    }
}
