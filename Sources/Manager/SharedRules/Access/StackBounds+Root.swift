import Model
import Store
import Wire

// Finds the parts of a spec with which a task could become root on its node, such as the engine's socket, a device or a
// system folder. No narrower allowance admits them, so the stack needs `--root`. Where a change of the spec would do
// instead, the refusal suggests it.

/// A part of a spec that needs `--root`.
package struct RootCause {
    /// Such as `the engine's socket`.
    var words: String
    /// The change that does without it; `nil`: the part is meant to control the host.
    var edit: String?
    /// What the stack needs after that change.
    var needs: [Allowance] = []

    init(_ words: String, edit: String? = nil, needs: [Allowance] = []) {
        self.words = words
        self.edit = edit
        self.needs = needs
    }

    init(removable words: String) { self.init(words, edit: "remove \(words)") }

    static let socket = "the engine's socket"
}

extension StackBounds {
    private static let usualCapabilities: Set = [
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW",
        "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    ]
    /// Each of these leads out of a container.
    private static let escapingCapabilities: Set = ["ALL", "DAC_READ_SEARCH", "SYS_ADMIN", "SYS_MODULE", "SYS_RAWIO"]

    /// All that could make a task of this spec root on its node.
    func rootCauses(of task: TaskSpec) -> [RootCause] {
        let program = task.program ?? ProgramSpec()
        let isOnHost = task.container == nil
        var found = task.grant == nil ? [] : [RootCause("a grant")]
        // The node fills in placeholders first, and may then find another path than the socket.
        for mount in task.engineSocketMounts where mount.source.utf8.contains(UInt8(ascii: "{")) {
            found.append(RootCause(removable: "the path \(mount.source)"))
        }
        for target in program.mounts.map(\.target) + Optional(task).files.compactMap(\.target?.name)
        where target.utf8.contains(UInt8(ascii: "{")) || !Mount.isPlainPath(target) {
            found.append(RootCause(removable: "the comma, quote or placeholder in the target \(target)"))
        }
        if task.sharesHostNetwork {
            found.append(RootCause("the host's network", edit: "use a network of the stack instead of the host's"))
        }
        if task.dockerAPI != .discover, task.dockerAPI != .unspecified || !task.engineSocketMounts.isEmpty {
            found.append(socketCause(of: task))
        }
        if !program.devices.isEmpty { found.append(RootCause("devices", edit: "remove the devices")) }
        for option in PlainOption.all {
            if case .root(let words, let matches) = option.allowance, matches(task) {
                found.append(RootCause(removable: words))
            }
        }
        if isOnHost, !program.groups.isEmpty { found.append(RootCause(removable: "a user or group of the host")) }
        found += Self.kernelCauses(of: program, isOnHost) + causes(of: task.logging)
        if let labels = task.container?.labels { found += causes(ofLabels: labels) }
        return found + program.mounts.filter { !$0.isEngineSocket }.flatMap { causes(of: $0) }
    }

    private func socketCause(of task: TaskSpec) -> RootCause {
        guard task.dockerAPI == .unspecified, task.hasProxyImage else { return RootCause(RootCause.socket) }
        return RootCause(
            RootCause.socket, edit: "set x-conclave-docker-api: discover",
            needs: has(.discover) ? [] : [Allowance(.discover)])
    }

    private static func kernelCauses(of program: ProgramSpec, _ isOnHost: Bool) -> [RootCause] {
        var found: [RootCause] = []
        for limit in program.ulimits {
            let allowsRealTime = limit.name == "rtprio" && limit.hard != 0
            let allowsHigherPriority = limit.name == "nice" && !(0...20).contains(limit.hard)
            if allowsRealTime || allowsHigherPriority {
                found.append(RootCause(removable: "the ulimit \(limit.name)"))
            }
        }
        // A host program sees the host's files, so the engines' usual capabilities would open them.
        let usual = isOnHost ? ["NET_BIND_SERVICE"] : usualCapabilities
        for name in program.capabilitiesAdded.map({ $0.uppercased() }) {
            let bare = name.hasPrefix("CAP_") ? String(name.dropFirst(4)) : name
            let words = "the capability \(name)"
            guard !usual.contains(bare) else { continue }
            found.append(escapingCapabilities.contains(bare) ? RootCause(words) : RootCause(removable: words))
        }
        // Engines turn the dots into slashes, so two of them lead out of the folder.
        for (key, _) in program.sysctls.pairs where !key.begins(with: "net.") || key.contains("..") || key.contains("/")
        {
            found.append(RootCause(removable: "the kernel setting \(key)"))
        }
        return found
    }

    /// The engine opens what a driver's options name, as root.
    private func causes(of logging: LogDriver?) -> [RootCause] {
        guard let logging else { return [] }
        let isJournal = logging.name == "journald" && !store.earlier.needsRootForJournal
        guard isJournal || ["", "json-file", "local", "none"].contains(logging.name) else {
            return [RootCause(removable: "the log driver \(logging.name)")]
        }
        let free = isJournal ? ["tag"] : ["max-size", "max-file", "compress", "tag"]
        return logging.options.pairs.filter { !free.contains($0.key) }.map {
            RootCause(removable: "the log option \($0.key)")
        }
    }

    /// Nodes and other tools believe these labels of a container.
    private func causes(ofLabels labels: StringMap) -> [RootCause] {
        labels.pairs.filter { key, value in
            [StackLabel.namespace, StackLabel.dockerNamespace].contains(key)
                ? value != stack : key.begins(with: "conclave.") || key.begins(with: "com.docker.")
        }.map { RootCause(removable: "the container label \($0.key)") }
    }

    private func causes(of mount: Mount) -> [RootCause] {
        guard mount.type != .bind else { return [cause(ofBind: mount)].compactMap(\.self) }
        let volume = Wildcard(mount, of: "-")
        let isLocal = ["", "local"].contains(mount.volumeDriver)
        let naming = RootCause("a volume of any name", edit: "begin the volume \(mount.source) with \(stack)_")
        let found = volume?.start == "" ? [naming] : []
        guard !isLocal || !mount.volumeOptions.pairs.isEmpty else { return found }
        let words = isLocal ? "a volume's options" : "the volume driver \(mount.volumeDriver)"
        guard let volume, !Placeholders.isTemplate(mount.source) else { return [RootCause(removable: words)] + found }
        let edit = "make volume \(volume.text) external, for an administrator to create on the nodes"
        return [RootCause(words, edit: edit, needs: [Allowance(.volume, volume.text)])] + found
    }

    private func cause(ofBind mount: Mount) -> RootCause? {
        let words = "the path \(mount.source)"
        guard let path = mount.bindPath else {
            return RootCause(words, edit: "write \(mount.source) without .., colons and placeholders")
        }
        guard store.needsRoot(path) else {
            return ["", "private", "rprivate"].contains(mount.propagation)
                ? nil : RootCause(removable: "the propagation \(mount.propagation)")
        }
        if path.isPublic, !path.isReadOnly { return RootCause(words, edit: "mount \(mount.source) read-only") }
        return path.givesHost
            ? RootCause(words) : RootCause(words, edit: "replace \(mount.source) by a volume or a config")
    }
}
