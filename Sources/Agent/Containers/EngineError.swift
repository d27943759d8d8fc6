import DockerJSON
import Model

/// The reason why a request to the engine failed.
package enum EngineError: Error, Equatable {
    /// The engine does not answer, or has stopped answering: the request may have been carried out.
    case unreachable(String)
    /// The engine refused the request, with a reason.
    case refused(status: Int, String)
    /// The response is not one that an engine would send.
    case garbled(String)

    /// The HTTP status of a refusal; `nil` for other errors.
    package var status: Int? { if case .refused(let status, _) = self { status } else { nil } }
    package var isMissing: Bool { status == 404 }
    /// For a request about a new container: whether it, or its network, is gone or marked for removal.
    var isRemoved: Bool { isMissing || status == 409 }

    /// For a pull: whether the registry lacks the image.
    package var meansMissingImage: Bool { isMissing || status != nil && RegistryRefusal.meansMissing(description) }

    /// For a pull: whether the image's index lacks the engine's platform, in Docker's, containerd's or Podman's words.
    var meansMissingPlatform: Bool {
        ["no matching manifest for", "no match for platform", "no image found in"].contains { description.contains($0) }
    }

    /// Whether another container has the name. Podman 4 has no status of its own for that.
    var isNameTaken: Bool { status == 409 || status == 500 && description.contains("name is already in use") }

    /// Whether Docker has failed for want of its own chains. The words are those of iptables' two back ends.
    package var isLossOfRules: Bool {
        guard case .refused(_, let why) = self, why.contains("iptables"), why.contains("DOCKER") else { return false }
        return why.contains("No chain/target/match") || why.contains("does not exist")
    }

    package var isUnreachable: Bool { if case .unreachable = self { true } else { false } }

    /// The same error, with the failed action prefixed to a refusal's reason.
    func prefixed(_ what: String) -> EngineError {
        guard case .refused(let status, let why) = self else { return self }
        return .refused(status: status, "\(what): \(why)")
    }
}

extension EngineError {
    /// `engineFailed` or `diskFailed` if the node is to blame. An engine reports a full disk only through the system's
    /// error text.
    package var reason: FaultReason {
        guard case .refused(_, let why) = self else { return .engineFailed }
        return why.lowercased().contains("no space left on device") ? .diskFailed : .unspecified
    }

    package var fault: Fault { Fault(reason, text: description) }
}

extension Fault {
    /// An engine's words about a container's start or end, which may quote the command line.
    package init(engineSays words: String, as text: String) {
        self.init(EngineError.refused(status: 500, words).reason, text: text, output: ProgramOutput(words))
    }

    package static func pruned(_ error: EngineError) -> Fault {
        Fault(
            .pruned, text: "the container or its network was removed before it started",
            output: ProgramOutput("\(error)"))
    }

    /// With Swarm's text.
    package static func refusedStart(_ words: String) -> Fault {
        Fault(engineSays: words, as: "starting container failed")
    }
}

extension EngineError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .unreachable(let why): "the container engine does not answer: \(why)"
        case .refused(_, let why) where isLossOfRules:
            "\(why); the engine's firewall rules are gone, as after a reload of nftables: restart Docker on that host"
        case .refused(_, let why): why
        case .garbled(let why): "the container engine's answer is invalid: \(why)"
        }
    }
}
