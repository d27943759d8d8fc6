import DockerJSON
import Model
import Text
import Wire

extension SpecWriter {
    /// A `ContainerSpec`, also for a program of the host: Docker's clients crash without one.
    func containerJSON(_ task: TaskSpec, isFromStackFile: Bool) -> JSON {
        let program = task.program ?? ProgramSpec()
        var object = JSONObject()
        if let container = task.container {
            let written = spellings["Image"].flatMap { ImageName($0).means(container.image) ? $0 : nil }
            object.add("Image", ImageName.pinned(written ?? container.image, digest))
            object.add("Labels", container.labels.apiLabels)
        } else {
            object.add("Image", ImageName.hostProgram)
        }
        object.add("Command", program.command)
        object.add("Args", program.arguments)
        object.add("Hostname", program.hostname)
        object.add("Env", spellings.list("Env").map { $0 + program.environment } ?? program.environment)
        object.add("Dir", program.directory)
        object.add("User", program.user)
        object.add("Groups", program.groups)
        // `docker stack deploy` always sends this, and Swarm gives it back.
        if isFromStackFile { object.append("Privileges", Self.noPrivileges) }
        if let usesInit = program.usesInit { object.append("Init", .bool(usesInit)) }
        object.add("StopSignal", program.stopSignal)
        object.add("TTY", program.terminal)
        object.add("OpenStdin", program.openInput)
        object.add("ReadOnly", program.readOnly)
        object.add("Mounts", list: program.mounts.map(Self.mountJSON))
        if insertsDefaults || program.stopGraceMilliseconds != nil {
            object.append("StopGracePeriod", .clamped(nanoseconds(program.graceMilliseconds, "StopGracePeriod")))
        }
        if let health = program.health { object.append("Healthcheck", healthJSON(health)) }
        object.add("Hosts", program.hosts)
        // The other commands always send this.
        if let dns = isFromStackFile ? orDefault(program.dns) : program.dns ?? DNSConfig() {
            object.append("DNSConfig", Self.dnsJSON(dns))
        }
        object.add("Secrets", list: filesJSON(program.secrets, isContainer: task.container != nil))
        object.add("Configs", list: filesJSON(program.configs, isContainer: task.container != nil))
        object.append("Isolation", "default")
        object.add("Sysctls", program.sysctls)
        object.add("CapabilityAdd", written(program.capabilitiesAdded, "CapabilityAdd", Spellings.capabilities))
        object.add("CapabilityDrop", written(program.capabilitiesDropped, "CapabilityDrop", Spellings.capabilities))
        object.add("Ulimits", list: program.ulimits.map(\.dockerJSON))
        object.add("OomScoreAdj", program.oomScoreAdjustment)
        return .object(object)
    }

    private static let noPrivileges: JSON = ["CredentialSpec": .null, "SELinuxContext": .null]

    private func filesJSON<File: TaskFileReference>(_ files: [File], isContainer: Bool) -> [JSON] {
        files.filter { !$0.isVariable }.map { file in
            let target = file.target ?? FileTarget()
            let name = spellings["\(File.kind).\(target.name)"].flatMap {
                Spellings.storedTarget($0, in: File.tree, isContainer: isContainer) == target.name ? $0 : nil
            }
            let mode = spellings["\(File.kind)-mode.\(target.name)"].flatMap { UInt32($0) }
                .flatMap { $0 & 0o777 == target.mode ? $0 : nil }
            // A host program's files belong to a user that each node chooses.
            let usual: (owner: String, mode: UInt32) = isContainer ? ("0", 0o444) : ("", 0o400)
            var object = JSONObject()
            object.add("File") {
                $0.add("Name", name ?? Spellings.shownTarget(target.name, in: File.tree, isContainer: isContainer))
                $0.append("UID", .string(target.uid.isEmpty ? usual.owner : target.uid))
                $0.append("GID", .string(target.gid.isEmpty ? usual.owner : target.gid))
                $0.append("Mode", JSON(mode ?? (target.mode == 0 ? usual.mode : target.mode)))
            }
            object.append(File.keys.id, .string(file.id.description))
            object.append(File.keys.name, .string(file.name))
            return .object(object)
        }
    }

    private static func mountJSON(_ mount: Mount) -> JSON {
        var object = JSONObject()
        object.add("Type", mount.type.dockerWord)
        object.add("Source", mount.source)
        object.add("Target", mount.target)
        object.add("ReadOnly", mount.readOnly)
        object.add("BindOptions") { $0.add("Propagation", mount.propagation) }
        object.add("VolumeOptions") { options in
            options.add("NoCopy", mount.noCopy)
            options.add("Labels", mount.volumeLabels.apiLabels)
            options.add("DriverConfig") {
                $0.add("Name", mount.volumeDriver)
                $0.add("Options", mount.volumeOptions)
            }
        }
        object.add("TmpfsOptions") {
            $0.add("SizeBytes", mount.sizeBytes)
            $0.add("Mode", mount.mode)
        }
        return .object(object)
    }

    private func healthJSON(_ health: HealthCheck) -> JSON {
        .members {
            $0.add("Test", health.test)
            $0.add("Interval", nanoseconds(health.intervalMilliseconds, "Healthcheck.Interval"))
            $0.add("Timeout", nanoseconds(health.timeoutMilliseconds, "Healthcheck.Timeout"))
            $0.add("StartPeriod", nanoseconds(health.startPeriodMilliseconds, "Healthcheck.StartPeriod"))
            $0.add("StartInterval", nanoseconds(health.startIntervalMilliseconds, "Healthcheck.StartInterval"))
            $0.add("Retries", health.retries)
        }
    }

    private static func dnsJSON(_ dns: DNSConfig) -> JSON {
        .members {
            $0.add("Nameservers", dns.servers)
            $0.add("Search", dns.search)
            $0.add("Options", dns.options)
        }
    }
}
