import Meanings
import Model
import Text

extension ShownService {
    /// The service in detail, with Docker's field names where they exist.
    ///
    /// - Parameter networks: those in which it has a virtual address.
    package func dockerJSON(in networks: [Network]) -> JSON {
        (service ?? Service()).dockerJSON(in: networks, nextRun: nextRun, holdReason)
    }

    /// The tasks that must succeed in a job's latest run. `desired` counts only those that should run now.
    package var totalCompletions: UInt64 { service?.spec?.replicated?.replicas ?? completed + desired }
}

extension Service {
    /// The service in detail, from its own record alone.
    package var dockerJSON: JSON { dockerJSON(in: [], nextRun: .zero, nil) }

    fileprivate func dockerJSON(in networks: [Network], nextRun: Timestamp, _ reason: HoldReason?) -> JSON {
        var object = JSONObject(id: id.description, meta: meta)
        var current = spec ?? ServiceSpec()
        if let image { current.task?.container?.image = image }
        object["Spec"] = current.dockerJSON
        if var previous = previousSpec {
            if let image = previous.task?.container?.image {
                previous.task?.container?.image = ImageName.pinned(image, previousImageDigest)
            }
            object["PreviousSpec"] = previous.dockerJSON
        }
        if let status = updateStatus { object["UpdateStatus"] = status.dockerJSON }
        if !current.dependencies.isEmpty {
            object["DependsOn"] = .array(
                current.dependencies.map {
                    [
                        "Service": .string($0.service),
                        "Condition": $0.awaitsCompletion ? "service_completed_successfully" : "service_healthy",
                    ]
                })
        }
        if !current.aliases.isEmpty { object["Aliases"] = current.aliases.dockerJSON }
        if !current.links.isEmpty { object["Links"] = current.links.dockerJSON }
        if isStopped { object["Stopped"] = true }
        if let hold, !isStopped {
            object["HeldBack"] = [
                "Since": hold.since.dockerJSON, "Reason": .string(reason?.fault?.revealed ?? ""),
                "Failed": .bool(reason?.hasFailed == true),
            ]
        }
        let addresses = virtualAddresses.map { held -> JSON in
            let network = networks.first { $0.id == held.networkID } ?? Network()
            return ["NetworkID": "\(held.networkID)", "Addr": .string(network.text(ofAddress: held.address))]
        }
        let endpoint = SpecWriter.inspect.endpointJSON(current)
        object["Endpoint"] = ["Spec": endpoint, "Ports": ports.dockerJSON, "VirtualIPs": .array(addresses)]
        if current.job != nil {
            object["JobStatus"] = [
                "JobIteration": ["Index": JSON(jobStatus?.iteration ?? 0)],
                "LastExecution": (jobStatus?.started ?? .zero).dockerJSON, "NextExecution": nextRun.dockerJSON,
            ]
        }
        return .object(object)
    }
}

extension UpdateStatus {
    package var dockerJSON: JSON {
        var object: JSONObject = [
            "State": .string(state.dockerWord), "StartedAt": started.dockerJSON,
            "Message": .string(message),
        ]
        if completed != .zero { object["CompletedAt"] = completed.dockerJSON }
        return .object(object)
    }
}

// MARK: - Words

extension ServiceSpec {
    /// The mode as Docker's tables show it, such as `replicated job`.
    package var modeWords: String { (global == nil ? "replicated" : "global") + (job == nil ? "" : " job") }
}

extension RestartCondition {
    package var dockerWord: String {
        switch self {
        case .none: "none"
        case .onFailure: "on-failure"
        default: "any"
        }
    }
}

extension FailureAction {
    package var dockerWord: String {
        switch self {
        case .continue: "continue"
        case .rollback: "rollback"
        default: "pause"
        }
    }
}

extension UpdateOrder {
    package var dockerWord: String { self == .startFirst ? "start-first" : "stop-first" }
}

extension UpdateState {
    package var dockerWord: String {
        switch self {
        case .updating: "updating"
        case .paused: "paused"
        case .completed: "completed"
        case .rollbackStarted: "rollback_started"
        case .rollbackPaused: "rollback_paused"
        case .rollbackCompleted: "rollback_completed"
        default: ""
        }
    }
}

extension UpdateConfig {
    package var ratioJSON: JSON {
        Int64(exactly: maxFailureRatio).map { JSON($0) }
            ?? .number(maxFailureRatio)
    }
}
