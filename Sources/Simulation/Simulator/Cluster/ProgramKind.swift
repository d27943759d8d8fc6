import Model
import Wire

/// A program of the scenario of rollouts; the raw value is the first word of its command.
enum ProgramKind: String {
    /// Is ready at once, and runs until it is stopped.
    case server = "/bin/server"
    /// A server whose health check passes only a while after its start.
    case slow = "/bin/slow"
    /// Is meant to end, and does so with exit code 0.
    case job = "/bin/job"
    /// Ends with exit code 0 after the same time, and is started again.
    case cycle = "/bin/cycle"

    init(_ spec: TaskSpec?) { self = Self(rawValue: spec?.program?.command.first ?? "") ?? .server }

    /// Whether its tasks end by themselves.
    var ends: Bool { self == .job || self == .cycle }

    /// The microseconds until the health check passes.
    func startTime(in world: SimulatedWorld) -> UInt64 { self == .slow ? 200_000 + world.below(1_500_000) : 0 }

    /// The microseconds until the clean end; `nil`: there is none.
    func life(in world: SimulatedWorld) -> UInt64? {
        switch self {
        case .server, .slow: nil
        case .job: 50_000 + world.below(1_000_000)
        case .cycle: 2_000_000
        }
    }

    /// Gives a spec the health check and the restart policy that suit the program.
    func adapt(_ spec: inout TaskSpec, in world: SimulatedWorld) {
        spec.restart = RestartPolicy { $0.delayMilliseconds = 100 }
        switch self {
        case .server: break
        case .slow:
            spec.program?.health = HealthCheck {
                $0.test = ["CMD", "health"]
                $0.intervalMilliseconds = 1000
                $0.startPeriodMilliseconds = 5000
                $0.startIntervalMilliseconds = 400
            }
        case .job: spec.restart?.condition = world.pick([RestartCondition.none, .onFailure])
        case .cycle:
            spec.restart = RestartPolicy {
                $0.delayMilliseconds = 500
                $0.windowMilliseconds = 1000
            }
        }
    }
}
