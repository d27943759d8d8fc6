import Model
import Text
import Wire

extension ProgramSpec {
    /// The members of a task's `ContainerSpec` except the image and its labels; the whole of its `ProgramSpec`.
    package var dockerMembers: JSONObject {
        var object: JSONObject = [
            "Command": command.dockerJSON, "Args": arguments.dockerJSON,
            "Env": environment.dockerJSON, "Dir": .string(directory),
            "User": .string(user), "Groups": groups.dockerJSON,
            "Hostname": .string(hostname), "Hosts": hosts.dockerJSON,
            "StopSignal": .string(stopSignal.isEmpty ? "SIGTERM" : stopSignal),
            "StopGracePeriod": JSON(milliseconds: graceMilliseconds),
            "TTY": .bool(terminal), "OpenStdin": .bool(openInput),
            "ReadOnly": .bool(readOnly), "CapabilityAdd": capabilitiesAdded.dockerJSON,
            "CapabilityDrop": capabilitiesDropped.dockerJSON,
        ]
        if let usesInit { object["Init"] = .bool(usesInit) }
        if let health { object["Healthcheck"] = health.dockerJSON }
        object["Mounts"] = .array(mounts.map(\.dockerJSON))
        object["Ulimits"] = .array(ulimits.map(\.dockerJSON))
        object["Secrets"] = .array(
            secrets.map { reference in
                Self.adding(
                    shownReaction(SourceReference(reference)),
                    to: [
                        Self.key(of: reference.target): Self.targetJSON(reference.target),
                        "SecretID": .string(reference.secretID.description),
                        "SecretName": .string(reference.secretName), "Version": JSON(reference.version),
                    ])
            })
        object["Configs"] = .array(
            configs.map { reference in
                Self.adding(
                    shownReaction(SourceReference(reference)),
                    to: [
                        Self.key(of: reference.target): Self.targetJSON(reference.target),
                        "ConfigID": .string(reference.configID.description),
                        "ConfigName": .string(reference.configName), "Version": JSON(reference.version),
                    ])
            })
        if let dns { object["DNSConfig"] = dns.dockerJSON }
        if !sysctls.pairs.isEmpty { object["Sysctls"] = sysctls.dockerJSON }
        if !devices.isEmpty { object["Devices"] = .array(devices.map(\.dockerJSON)) }
        if shmBytes > 0 { object["ShmSize"] = JSON(shmBytes) }
        if oomScoreAdjustment != 0 { object["OomScoreAdj"] = JSON(oomScoreAdjustment) }
        if reaction != nil { object["Reaction"] = Self.adding(reaction, to: [:]) }
        return object
    }

    /// `hosts` as an engine's `ExtraHosts`: each `address name` becomes `name:address`, and other lines are left out.
    package var engineHostsJSON: JSON {
        .array(
            hosts.flatMap { line -> [JSON] in
                let words = line.split(separator: " ")
                return words.dropFirst().map { .string("\($0):\(words[0])") }
            })
    }

    private static func adding(_ reaction: Reaction?, to reference: JSONObject) -> JSON {
        guard let reaction else { return .object(reference) }
        var object = reference
        object["OnChange"] = .string(reaction.onChangeText)
        object["Verify"] = reaction.verify.dockerJSON
        object["Timeout"] = JSON(milliseconds: reaction.effectiveTimeout.milliseconds)
        return .object(object)
    }

    private func shownReaction(_ reference: SourceReference) -> Reaction? {
        reference.target?.isVariable == true ? .ofVariable(reference.reaction, shared: reaction) : reference.reaction
    }

    private static func key(of target: FileTarget?) -> String { target?.isVariable == true ? "Env" : "File" }

    private static func targetJSON(_ target: FileTarget?) -> JSON {
        if let target, target.isVariable { return ["Name": .string(target.variable)] }
        return [
            "Name": .string(target?.name ?? ""), "UID": .string(target?.uid ?? ""),
            "GID": .string(target?.gid ?? ""), "Mode": JSON(target?.mode ?? 0),
        ]
    }
}

extension Ulimit {
    /// The same in a service's spec and in a container's `HostConfig`.
    package var dockerJSON: JSON { ["Name": .string(name), "Soft": JSON(soft), "Hard": JSON(hard)] }
}
