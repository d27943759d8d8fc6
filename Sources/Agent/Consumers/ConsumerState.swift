import DockerJSON
import Meanings
import Model

/// A container by its engine's ID, or a unit of systemd by its name.
package enum ConsumerID: Hashable, Comparable, Sendable {
    case container(String)
    case unit(String)
    /// A container that the node's engine does not list, by its process 1.
    case process(Int32)
}

/// The state of one consumer at one moment, as an engine or systemd reports it.
package struct ConsumerState: Equatable {
    package enum Health: Equatable {
        case starting, sound, unhealthy
    }

    package let id: ConsumerID
    /// For people: `container web-1`, `unit nginx.service`.
    package var name: String
    /// The same for a consumer and its replacements.
    package var lineage: String
    /// The main process; 0: none runs.
    package var pid: Int32 = 0
    /// When that process started, as the kernel has it.
    package var started = Timestamp.zero
    /// The consumer's folders, each with the paths at which a container sees it.
    package var folders: [GrantPosition: [String]] = [:]
    package var health = Health.sound
    /// How the last process failed; `nil`: it did not.
    package var crash: String?
    /// How often the consumer's own restart policy has acted.
    package var restarts: Int64 = 0
    /// Whether the consumer is on its way up or down.
    package var isPassing = false
    /// Whether a reload renews a unit's copies of the files.
    package var refreshesCopies = false
    /// Whether the unit is a job of `Type=oneshot` that has not ended.
    package var isJob = false
    /// The control group of an active unit whose main process systemd does not know.
    package var group: String?

    package var container: ContainerState?
    package var check: HealthCheck?
    package var usesInit = false
    /// Whether a swarm starts and replaces the container.
    package var isOrchestrated = false
    /// The folder for lack of which the engine has given up a container that it should keep running.
    package var awaited: GrantPosition?

    package init(_ id: ConsumerID, name: String) {
        self.id = id
        self.name = name
        lineage = name
    }

    /// How long a container whose process has this `age` may fail its health check before its engine would give it up.
    package func healthAllowance(at age: Duration) -> Duration {
        guard let check else { return .zero }
        let interval = Duration.milliseconds(min(check.effectiveIntervalMilliseconds, 86_400_000))
        let start = Duration.milliseconds(check.startPeriodMilliseconds) + interval - age
        return interval * (Int(check.effectiveRetries) - 1) + (health == .starting ? max(.zero, start) : .zero)
    }
}
