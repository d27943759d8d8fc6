import Meanings
import Model
import Text

extension RolloutSpec {
    var dockerJSON: JSON {
        let pace = pace ?? UpdateConfig()
        return [
            "Parallelism": pace.parallelism.map { JSON($0) } ?? .null, "Canary": JSON(canary),
            "Delay": JSON(milliseconds: pace.delayMilliseconds),
            "Monitor": JSON(milliseconds: pace.effectiveMonitorMilliseconds),
            "MaxFailureRatio": pace.ratioJSON,
            "FailureAction": pace.failureAction == .pause
                ? "pause" : pace.failureAction == .continue ? "continue" : "rollback",
            "Overlap": JSON(milliseconds: overlapMilliseconds),
        ]
    }
}

extension RotationSpec {
    var dockerJSON: JSON {
        [
            "Schedule": .string(schedule), "Rollout": (rollout ?? RolloutSpec()).dockerJSON, "Seeds": seeds.dockerJSON,
            "HookOptions": hookOptions.dockerJSON, "Members": members.dockerJSON,
        ]
    }
}

extension JSONObject {
    /// Adds how far a secret's rotations have come, and its ties to other secrets, where it has any.
    mutating func addRotation(of secret: Secret, seedOf: [String]) {
        if !secret.head.isEmpty { self["MemberOf"] = .string(secret.head) }
        if !seedOf.isEmpty { self["SeedOf"] = seedOf.dockerJSON }
        if !secret.boundServices.isEmpty {
            var services = JSONObject()
            for bound in secret.boundServices { services[bound.host] = .string(bound.service) }
            self["Reaches"] = .object(services)
        }
        if let check = secret.lastCheck {
            self["Check"] = [
                "Outcome": .string(check.outcome.word), "Version": JSON(check.version), "Since": check.since.dockerJSON,
                "Err": .string(check.fault?.revealed ?? ""), "Unknown": check.strangers.dockerJSON,
            ]
        }
        guard let status = secret.rotation else { return }
        self["Rotation"] = [
            "LastAt": status.last.dockerJSON, "NextAt": (secret.nextRotation ?? .zero).dockerJSON,
            "RetryAt": status.retry.dockerJSON, "Failures": JSON(status.failures), "Err": .string(status.error),
            "Warning": .string(status.warning),
        ]
    }
}
