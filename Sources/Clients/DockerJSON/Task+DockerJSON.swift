import Meanings
import Model
import Text

extension ShownTask {
    /// The task in detail, with Docker's field names where they exist.
    package var dockerJSON: JSON {
        let task = task ?? StoredTask()
        var object = JSONObject(id: task.id.description, meta: task.meta)
        object["Name"] = .string(task.name)
        object["ServiceID"] = .string(task.serviceID.description)
        object["Slot"] = JSON(task.slot)
        object["NodeID"] = .string(task.nodeID == .none ? "" : task.nodeID.description)
        object["NodeName"] = .string(nodeName)
        object["DesiredState"] = .string(task.desired.dockerWord.lowercased())
        var status = (task.status ?? TaskStatus()).dockerJSON.object ?? JSONObject()
        status["PortStatus"] = ["Ports": task.ports.filter(\.isHostMode).dockerJSON]
        object["Status"] = .object(status)
        object["Protection"] = .string(held.last { $0.protection != .unspecified }?.protection.dockerWord ?? "")
        object["Secrets"] = .array(held.filter { $0.configID == .none }.map { Self.ledgerJSON($0, task) })
        object["Configs"] = .array(held.filter { $0.configID != .none }.map { Self.ledgerJSON($0, task) })
        object["Spec"] = (task.spec ?? TaskSpec()).dockerJSON
        object["NetworksAttachments"] = .array(task.networks.map(\.dockerJSON))
        if task.jobIteration > 0 { object["JobIteration"] = ["Index": JSON(task.jobIteration)] }
        return .object(object)
    }

    /// The version that a task sees; never its value.
    private static func ledgerJSON(_ held: HeldVersion, _ task: StoredTask) -> JSON {
        let isSecret = held.configID == .none
        let kind = isSecret ? "Secret" : "Config"
        let id = isSecret ? held.secretID.description : held.configID.description
        var object = held.dockerMembers
        object["\(kind)ID"] = .string(id)
        object["\(kind)Name"] = .string(task.spec.references.first { $0.source == held.source }?.name ?? "")
        return .object(object)
    }
}

extension TaskStatus {
    package var dockerJSON: JSON {
        var container: JSONObject = ["ContainerID": .string(containerID), "PID": JSON(pid)]
        if let code = exitCode { container["ExitCode"] = JSON(code) }
        return [
            "Timestamp": since.dockerJSON, "State": .string(state.dockerWord.lowercased()),
            "Message": .string(message), "Err": .string(error),
            "ImageDigest": .string(imageDigest), "ContainerStatus": .object(container),
            "ImageWarning": .string(imageWarning),
        ]
    }
}

// MARK: - Words

extension TaskState {
    /// Capitalised, as in Docker's tables; JSON has the word in lowercase.
    package var dockerWord: String {
        switch self {
        case .unspecified: "New"
        case .pending: "Pending"
        case .assigned: "Assigned"
        case .accepted: "Accepted"
        case .preparing: "Preparing"
        case .ready: "Ready"
        case .starting: "Starting"
        case .running: "Running"
        case .complete: "Complete"
        case .shutdown: "Shutdown"
        case .failed: "Failed"
        case .rejected: "Rejected"
        case .remove: "Remove"
        case .orphaned: "Orphaned"
        default: "State \(rawValue)"
        }
    }
}

extension HeldVersion {
    /// A line of the ledger, without the names of its task and source.
    package var dockerMembers: JSONObject {
        [
            "Version": JSON(version), "Stage": .string(stage.word), "Err": .string(error),
            "Output": .string(commandOutput.revealed),
            "Shown": JSON(shown), "Confirmed": .bool(confirmed), "AtStart": .bool(atStart),
            "DeliveredAt": delivered.dockerJSON, "VerifiedAt": verified.dockerJSON, "SwappedAt": swapped.dockerJSON,
            "NotifiedAt": notified.dockerJSON, "Opened": JSON(opened), "OpenedAt": openedAt.dockerJSON,
            "Watched": .bool(isWatched),
        ]
    }
}
