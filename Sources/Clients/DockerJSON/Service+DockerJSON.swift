import Model
import Text

extension Service {
    /// The service in detail, with Docker's field names where they exist.
    package var dockerJSON: JSON {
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
        return .object(object)
    }
}

extension ServiceSpec {
    package var dockerJSON: JSON {
        let mode: JSON =
            global == nil ? ["Replicated": ["Replicas": JSON(replicated?.replicas ?? 0)]] : ["Global": [:]]
        return [
            "Name": .string(name), "Labels": labels.dockerJSON,
            "TaskTemplate": (task ?? TaskSpec()).dockerJSON, "Mode": mode,
            "UpdateConfig": (update ?? UpdateConfig()).dockerJSON,
            "RollbackConfig": (rollback ?? UpdateConfig()).dockerJSON,
        ]
    }
}

extension UpdateConfig {
    package var dockerJSON: JSON {
        [
            "Parallelism": JSON(effectiveParallelism), "Delay": JSON(milliseconds: delayMilliseconds),
            "FailureAction": .string(failureAction.dockerWord),
            "Monitor": JSON(milliseconds: effectiveMonitorMilliseconds),
            "MaxFailureRatio": ratioJSON,
            "Order": .string(order == .startFirst ? "start-first" : "stop-first"),
        ]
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

extension FailureAction {
    package var dockerWord: String {
        switch self {
        case .continue: "continue"
        case .rollback: "rollback"
        default: "pause"
        }
    }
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
    var ratioJSON: JSON {
        Int64(exactly: maxFailureRatio).map { JSON($0) }
            ?? .number(maxFailureRatio)
    }
}
