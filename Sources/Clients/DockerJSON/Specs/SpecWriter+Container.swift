import Meanings
import Model
import Text

extension SpecWriter {
    /// `inspect` has shown a container's members in this order in every release. A member that is not listed follows.
    private static let inspectOrder = [
        "Command", "Args", "Env", "Dir", "User", "Groups", "Hostname", "Hosts", "StopSignal", "StopGracePeriod", "TTY",
        "OpenStdin", "ReadOnly", "CapabilityAdd", "CapabilityDrop", "Init", "Healthcheck", "Mounts", "Ulimits",
        "Secrets", "Configs", "DNSConfig", "Sysctls", "Devices", "ShmSize", "OomScoreAdj", "Reaction", "Image",
        "Labels",
    ]

    /// A task's `ContainerSpec` or `ProgramSpec`.
    ///
    /// - Parameter container: `nil`: the program runs on the host.
    func containerJSON(_ program: ProgramSpec, in container: ContainerSpec?, isFromStackFile: Bool) -> JSON {
        object { members in
            var options = PlainOption.all[...]
            addImage(of: container, to: &members)
            members.add("Command", program.command)
            members.add("Args", program.arguments)
            members.add(&options, of: program, through: "Hostname")
            members.add("Env", spellings.list("Env").map { $0 + program.environment } ?? program.environment)
            members.add(&options, of: program, through: "User")
            members.add("Groups", program.groups)
            // `docker stack deploy` always sends this, and Swarm gives it back.
            if dialect == .api, isFromStackFile { members.add("Privileges", Self.noPrivileges) }
            members.add(&options, of: program, through: "ReadOnly")
            members.add("Mounts", list: program.mounts.map(mountJSON))
            if insertsDefaults || program.stopGraceMilliseconds != nil {
                members.add(
                    "StopGracePeriod", duration(program.graceMilliseconds, "StopGracePeriod"), whenEmpty: .shown)
            }
            if let health = program.health { members.add("Healthcheck", healthJSON(health), whenEmpty: .shown) }
            members.add("Hosts", program.hosts)
            addDNS(program.dns, isFromStackFile: isFromStackFile, to: &members)
            addFiles(program.secrets, of: program, isContainer: container != nil, to: &members)
            addFiles(program.configs, of: program, isContainer: container != nil, to: &members)
            if dialect == .api { members.add("Isolation", "default") }
            members.add("Sysctls", program.sysctls, whenEmpty: .omitted)
            members.add("CapabilityAdd", written(program.capabilitiesAdded, "CapabilityAdd", Spellings.capabilities))
            members.add(
                "CapabilityDrop", written(program.capabilitiesDropped, "CapabilityDrop", Spellings.capabilities))
            members.add("Ulimits", list: program.ulimits.map(\.dockerJSON))
            members.add(&options, of: program, through: nil)
            if dialect == .inspect {
                members.add("Devices", list: program.devices.map(\.dockerJSON), whenEmpty: .omitted)
                if let reaction = program.reaction { members.add("Reaction") { addReaction(reaction, to: &$0) } }
                members.moveToFront(Self.inspectOrder)
            }
        }
    }

    private static let noPrivileges: JSON = ["CredentialSpec": .null, "SELinuxContext": .null]

    private func addImage(of container: ContainerSpec?, to members: inout SpecMembers) {
        if let container {
            let written = spellings["Image"].flatMap { ImageName($0).means(container.image) ? $0 : nil }
            members.add("Image", ImageName.pinned(written ?? container.image, digest))
            members.add("Labels", shownLabels(container.labels))
        } else if dialect == .api {
            members.add("Image", ImageName.hostProgram)
        }
    }

    func mountJSON(_ mount: Mount) -> JSON {
        // `inspect` shows the options of the mount's type, and the API those that are set.
        func shows(_ type: MountType) -> Bool { dialect == .api || mount.type == type }
        return object { members in
            members.add("Type", mount.type.dockerWord)
            members.add("Source", mount.source)
            members.add("Target", mount.target)
            members.add("ReadOnly", mount.readOnly)
            if shows(.bind), !mount.propagation.isEmpty {
                members.add("BindOptions") { $0.add("Propagation", mount.propagation) }
            }
            if shows(.volume) {
                members.add("VolumeOptions") { options in
                    options.add("NoCopy", mount.noCopy)
                    options.add("Labels", shownLabels(mount.volumeLabels))
                    options.add("DriverConfig") {
                        $0.add("Name", mount.volumeDriver)
                        $0.add("Options", mount.volumeOptions)
                    }
                }
            }
            if shows(.tmpfs) {
                members.add("TmpfsOptions") {
                    $0.add("SizeBytes", mount.sizeBytes)
                    $0.add("Mode", mount.mode)
                }
            }
        }
    }

    func healthJSON(_ health: HealthCheck) -> JSON {
        object {
            $0.add("Test", health.test)
            $0.add("Interval", duration(health.intervalMilliseconds, "Healthcheck.Interval"))
            $0.add("Timeout", duration(health.timeoutMilliseconds, "Healthcheck.Timeout"))
            $0.add("StartPeriod", duration(health.startPeriodMilliseconds, "Healthcheck.StartPeriod"))
            $0.add("StartInterval", duration(health.startIntervalMilliseconds, "Healthcheck.StartInterval"))
            $0.add("Retries", health.retries)
            if dialect == .inspect { $0.moveToFront(["Test", "Interval", "Timeout", "Retries"]) }
        }
    }

    private func addDNS(_ given: DNSConfig?, isFromStackFile: Bool, to members: inout SpecMembers) {
        // Docker's commands other than `stack deploy` always send this member, and Swarm gives it back.
        let isAlwaysShown = dialect == .api && (insertsDefaults || !isFromStackFile)
        guard let dns = isAlwaysShown ? given ?? DNSConfig() : given else { return }
        members.add("DNSConfig", whenEmpty: .shown) {
            $0.add("Nameservers", dns.normalisedServers)
            $0.add("Search", dns.search)
            $0.add("Options", dns.options)
        }
    }
}

// MARK: - Secrets and configs

extension SpecWriter {
    private func addFiles<File: TaskFileReference>(
        _ files: [File], of program: ProgramSpec, isContainer: Bool, to members: inout SpecMembers
    ) {
        let shown = dialect == .api ? files.filter { !$0.isVariable } : files
        members.add(File.keys.list, list: shown.map { fileJSON($0, of: program, isContainer: isContainer) })
    }

    private func fileJSON<File: TaskFileReference>(_ file: File, of program: ProgramSpec, isContainer: Bool) -> JSON {
        let target = dialect == .api ? apiTarget(of: file, isContainer: isContainer) : file.target ?? FileTarget()
        return object { members in
            if file.isVariable {
                members.add("Env") { $0.add("Name", target.variable) }
            } else {
                members.add("File") {
                    $0.add("Name", target.name)
                    $0.add("UID", target.uid, whenEmpty: .shown)
                    $0.add("GID", target.gid, whenEmpty: .shown)
                    $0.add("Mode", target.mode, whenEmpty: .shown)
                }
            }
            members.add(File.keys.id, file.id.description, whenEmpty: .shown)
            members.add(File.keys.name, file.name, whenEmpty: .shown)
            if dialect == .inspect {
                members.add("Version", file.version)
                let reaction = file.isVariable ? .ofVariable(file.reaction, shared: program.reaction) : file.reaction
                if let reaction { addReaction(reaction, to: &members) }
            }
        }
    }

    /// A file's target as its client spelled it, with the owner and the mode that apply if none is given.
    private func apiTarget<File: TaskFileReference>(of file: File, isContainer: Bool) -> FileTarget {
        let stored = file.target ?? FileTarget()
        let name = spellings["\(File.kind).\(stored.name)"].flatMap {
            Spellings.storedTarget($0, in: File.tree, isContainer: isContainer) == stored.name ? $0 : nil
        }
        let mode = spellings["\(File.kind)-mode.\(stored.name)"].flatMap { UInt32($0) }
            .flatMap { $0 & 0o777 == stored.mode ? $0 : nil }
        // A host program's files belong to a user that each node chooses.
        let usual: (owner: String, mode: UInt32) = isContainer ? ("0", 0o444) : ("", 0o400)
        var shown = stored
        shown.name = name ?? Spellings.shownTarget(stored.name, in: File.tree, isContainer: isContainer)
        if stored.uid.isEmpty { shown.uid = usual.owner }
        if stored.gid.isEmpty { shown.gid = usual.owner }
        shown.mode = mode ?? (stored.mode == 0 ? usual.mode : stored.mode)
        return shown
    }

    private func addReaction(_ reaction: Reaction, to members: inout SpecMembers) {
        members.add("OnChange", reaction.onChangeText)
        members.add("Verify", reaction.verify)
        members.add("Timeout", JSON(milliseconds: reaction.effectiveTimeout.milliseconds))
    }
}
