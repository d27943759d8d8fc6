import Model
import Text

extension TaskSpec {
    /// A service's `TaskTemplate`, and a task's `Spec`.
    package var dockerJSON: JSON {
        var members = (program ?? ProgramSpec()).dockerMembers
        var object = JSONObject()
        if let container {
            members["Image"] = .string(container.image)
            members["Labels"] = container.labels.dockerJSON
            object["ContainerSpec"] = .object(members)
        } else {
            object["ProgramSpec"] = .object(members)
        }
        object["Resources"] = [
            "Limits": (limits ?? Resources()).dockerJSON,
            "Reservations": (reservations ?? Resources()).dockerJSON,
        ]
        object["RestartPolicy"] = (restart ?? RestartPolicy()).dockerJSON
        object["Placement"] = (placement ?? Placement()).dockerJSON
        object["Networks"] = .array(
            networks.map { ["Target": .string($0.network), "Aliases": $0.aliases.dockerJSON] })
        if let logging { object["LogDriver"] = logging.dockerJSON }
        object["ForceUpdate"] = JSON(forceUpdate)
        object["OnPartition"] = .string(onPartition == .stop ? "stop" : "keep")
        if dockerAPI != .unspecified { object["DockerAPI"] = .string(dockerAPI.word) }
        object["SecretMemory"] = .string(memory == .preferred ? "preferred" : "required")
        return .object(object)
    }
}

extension RestartPolicy {
    package var dockerJSON: JSON {
        [
            "Condition": .string(condition.dockerWord), "Delay": JSON(milliseconds: effectiveDelayMilliseconds),
            "MaxAttempts": JSON(maxAttempts), "Window": JSON(milliseconds: windowMilliseconds),
        ]
    }
}

extension Placement {
    package var dockerJSON: JSON {
        [
            "Constraints": constraints.dockerJSON,
            "Preferences": .array(spread.map { ["Spread": ["SpreadDescriptor": .string($0)]] }),
            "MaxReplicas": JSON(maxReplicas),
        ]
    }
}

extension Resources {
    package var dockerJSON: JSON {
        [
            "NanoCPUs": JSON(cpuNano), "MemoryBytes": JSON(memoryBytes),
            "Pids": JSON(pids),
        ]
    }
}

extension NetworkAttachment {
    /// The settings with which an engine connects a container to this network.
    package var engineEndpointJSON: JSON { ["Aliases": aliases.dockerJSON] }
}

// MARK: - Words

extension RestartCondition {
    package var dockerWord: String {
        switch self {
        case .none: "none"
        case .onFailure: "on-failure"
        default: "any"
        }
    }
}
