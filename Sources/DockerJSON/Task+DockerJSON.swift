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
        object["Status"] = (task.status ?? TaskStatus()).dockerJSON
        object["Protection"] = .string(held.last { $0.protection != .unspecified }?.protection.dockerWord ?? "")
        object["Secrets"] = .array(held.map { Self.secretJSON($0, task) })
        object["Spec"] = (task.spec ?? TaskSpec()).dockerJSON
        return .object(object)
    }

    /// The version that a task sees; never its value.
    private static func secretJSON(_ held: HeldVersion, _ task: StoredTask) -> JSON {
        let reference = task.spec?.secrets.first { $0.secretID == held.secretID }
        return [
            "SecretID": .string(held.secretID.description), "SecretName": .string(reference?.secretName ?? ""),
            "Version": JSON(held.version), "Stage": .string(held.stage.dockerWord), "Err": .string(held.error),
        ]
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

extension DeliveryStage {
    package var dockerWord: String {
        switch self {
        case .delivered: "delivered"
        case .verified: "verified"
        case .swapped: "swapped"
        case .notified: "notified"
        case .failed: "failed"
        default: ""
        }
    }
}
