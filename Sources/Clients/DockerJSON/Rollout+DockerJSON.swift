import Bytes
import Model
import Text

extension JSONObject {
    /// Adds what secrets and configs have in common: their versions, and how far the current one has come.
    mutating func addVersions(
        of object: some Versioned, current: UInt64, holding: UInt64, using: UInt64, _ rollout: RolloutState
    ) {
        self["CurrentVersion"] = JSON(current)
        self["Versions"] = .array(
            object.versions.map { .object(object.dockerMembers(of: $0, current: current, rollout)) })
        self["HeldBy"] = ["Current": JSON(holding), "Tasks": JSON(using)]
        self["Rollout"] = .string(rollout.word)
    }
}

extension Versioned {
    /// One version without its content.
    package func dockerMembers(of version: StoredVersion, current: UInt64, _ rollout: RolloutState) -> JSONObject {
        [
            "Number": JSON(version.number), "CreatedAt": version.created.dockerJSON,
            "State": .string(state(of: version.number, current: current, rollout)),
            "Author": .string(version.actor?.authorText ?? ""), "Note": .string(version.note),
            "ExpiresAt": version.expires.dockerJSON, "Generated": .string(version.recipe),
            "PublicKey": .string(version.publicKeyText), "Credential": .string(version.credential.word),
            "HookErr": .string(version.hook?.error ?? ""), "Exposed": .bool(version.exposed),
            "Handle": .string(version.obtained?.handle ?? ""),
        ]
    }

    private func state(of number: UInt64, current: UInt64, _ rollout: RolloutState) -> String {
        if number == completed { return current == number ? "current" : "being replaced" }
        if number == current { return "rolling out" }
        if number == standing?.untried { return "untried" }
        if self[version: number]?.rolledBack == true,
            number != newest?.number || rollout != .staged && rollout != .rollingBack
        {
            return RolloutState.rolledBack.word
        }
        if number == standing?.previous { return standing?.overlapEnd == .zero ? "previous" : "overlapping" }
        guard number == newest?.number, [.staged, .rollingBack, .rolledBack].contains(rollout) else { return "" }
        return rollout.word
    }
}

extension StoredVersion {
    /// A generated pair's public key as the body of its PEM: a SubjectPublicKeyInfo (RFC 8410 §4) in base 64.
    fileprivate var publicKeyText: String {
        guard !publicKey.isEmpty else { return "" }
        let head: [UInt8] = [0x30, 0x2a, 0x30, 5, 6, 3, 0x2b, 0x65, recipe == "ed25519" ? 0x70 : 0x6e, 3, 0x21, 0]
        return Base64.text(Bytes(head + publicKey.array))
    }
}

extension CredentialState {
    fileprivate var word: String {
        switch self {
        case .preparing: "preparing"
        case .prepared: "prepared"
        case .doubtful: "failed"
        case .retiring: "retiring"
        case .retired: "retired"
        default: ""
        }
    }
}

extension Actor {
    /// `uid 0 on m1`.
    fileprivate var authorText: String { kind == .local ? "uid \(uid) on \(host)" : name }
}

extension Exposure {
    package var dockerJSON: JSON {
        let ranges = versions.map { $0.first == $0.last ? "v\($0.first)" : "v\($0.first)-v\($0.last)" }
        return [
            "NodeID": .string(nodeID.description), "Node": .string(nodeName),
            "Versions": .string(ranges.joined(separator: ",")),
        ]
    }
}

extension ShownRollout {
    /// The rollout in detail; the counts of tasks are null once it has ended.
    package var dockerJSON: JSON {
        let rollout = rollout ?? Rollout()
        var object = JSONObject(id: rollout.id.description, meta: rollout.meta)
        for (key, value) in zip(progressMembers.keys, progressMembers.values) { object[key] = value }
        object["Author"] = .string(rollout.actor?.authorText ?? "")
        object["Spec"] = (rollout.spec ?? RolloutSpec()).dockerJSON
        object["Waiting"] = .array(waiting.map(\.dockerJSON))
        return .object(object)
    }

    /// The members that change as the rollout goes on.
    package var progressMembers: JSONObject {
        let rollout = rollout ?? Rollout()
        func count(_ number: UInt64) -> JSON { rollout.state.hasEnded ? .null : JSON(number) }
        return [
            "ID": .string(rollout.id.description), "State": .string(rollout.state.word),
            "Message": .string(rollout.message),
            "Steps": .array(
                rollout.steps.map {
                    [
                        "Kind": .string($0.source.kind), "Name": .string($0.name), "From": JSON($0.from),
                        "To": JSON($0.to),
                    ]
                }),
            "Batches": count(batches), "Tasks": count(tasks), "Reached": count(reached),
            "Confirmed": count(confirmed),
            "Failed": count(failed), "Failures": .array(rollout.troubles.map(\.dockerJSON)),
            "Unreachable": .array(rollout.unreachable.map(\.dockerJSON)),
        ]
    }
}

extension TaskTrouble {
    fileprivate var dockerJSON: JSON { ["Task": .string(task), "Node": .string(node), "Reason": .string(reason)] }
}
