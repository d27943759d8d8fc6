import Meanings
import Model
import Text
import Wire

extension ShownNode {
    /// The node in detail, with Docker's field names where they exist.
    package var dockerJSON: JSON {
        let node = node ?? Node()
        let description = node.description ?? NodeDescription()
        var object = JSONObject(id: node.id.description, meta: node.meta)
        object["Spec"] = [
            "Labels": (node.spec?.labels ?? StringMap()).dockerJSON,
            "Role": .string((node.spec?.role ?? node.role).dockerWord),
            "Availability": .string(node.availabilityWord.lowercased()),
        ]
        object["Role"] = .string(node.role.dockerWord)
        var described: JSONObject = [
            "Hostname": .string(node.name),
            "Platform": ["Architecture": .string(node.facts.architecture), "OS": .string(node.facts.os)],
            "Resources": ["NanoCPUs": JSON(description.cpuNano), "MemoryBytes": JSON(description.memoryBytes)],
            "Engine": ["EngineVersion": .string(node.shownEngineVersion), "Labels": node.facts.attributes.dockerJSON],
            "Runners": description.runners.dockerJSON,
            "Protection": .string(description.protection.dockerWord),
            "Attributes": description.attributes.dockerJSON,
        ]
        described["Network"] = description.network?.dockerJSON
        object["Description"] = .object(described)
        object["Claims"] = node.unacceptedClaims.dockerJSON
        object["Status"] = [
            "State": .string(node.stateWord.lowercased()), "Message": .string(node.status?.message ?? ""),
            "Addr": .string(node.status?.address ?? ""),
        ]
        if node.role == .manager {
            object["ManagerStatus"] = [
                "Member": JSON(node.member.rawValue), "Leader": .bool(leader),
                "Reachability": .string(leader || reachable ? "reachable" : "unreachable"),
                "Voter": .bool(node.memberState == .voter), "Addr": .string(node.address),
            ]
        }
        object["CertificateEnd"] = node.certificateEnd.dockerJSON
        object["Membership"] = .string(node.pending ? "pending" : "accepted")
        object["TLSStatus"] = .string(certificateWord)
        if !problem.isEmpty { object["Problem"] = .string(problem) }
        if node.unlockedAt != .zero { object["UnlockedAt"] = node.unlockedAt.dockerJSON }
        if !node.refusedPromotion.isEmpty { object["RefusedPromotion"] = .string(node.refusedPromotion) }
        return .object(object)
    }

    /// Docker's `TLS STATUS`.
    package var certificateWord: String { node?.previous != nil || !problem.isEmpty ? "Needs Rotation" : "Ready" }
}

extension NodeNetwork {
    fileprivate var dockerJSON: JSON {
        [
            "Unavailable": .string(unavailable), "TunnelUnavailable": .string(tunnelUnavailable),
            "PublicKey": .string(Base64.text(publicKey)), "Port": JSON(port), "Routes": routes.dockerJSON,
            "EngineNetworks": engineNetworks.dockerJSON, "Problems": problems.dockerJSON,
        ]
    }
}

// MARK: - Words

extension Node {
    /// Capitalised, as in Docker's tables; JSON has the word in lowercase.
    package var stateWord: String {
        switch status?.state ?? .unspecified {
        case _ where pending: "Pending"
        case .ready: "Ready"
        case .down: "Down"
        default: "Unknown"
        }
    }

    /// Capitalised, as in Docker's tables; JSON has the word in lowercase.
    package var availabilityWord: String {
        switch spec?.availability ?? .unspecified {
        case .pause: "Pause"
        case .drain: "Drain"
        default: "Active"
        }
    }

    /// `engineVersion`, or the version in the node's description if that is empty.
    package var shownEngineVersion: String {
        engineVersion.isEmpty ? description?.version ?? "" : engineVersion
    }
}

extension Role {
    /// A node that is not a manager counts as a worker.
    package var dockerWord: String { self == .manager ? "manager" : "worker" }
}

extension Protection {
    package var dockerWord: String {
        switch self {
        case .secure: "secure"
        case .filesOnly: "files-only"
        case .weak: "weak"
        case .insecure: "insecure"
        default: ""
        }
    }
}
