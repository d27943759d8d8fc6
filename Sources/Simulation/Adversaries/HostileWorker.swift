import Bytes
import Meanings
import Model
import Wire

/// A worker with a valid certificate and session that sends permitted messages of the largest sizes.
package struct HostileWorker {
    private var chance: Generator

    package init(_ chance: Generator) { self.chance = chance }

    /// A session message about the worker's own tasks.
    package mutating func sessionMessage(in session: SessionID, about tasks: [StoredTask]) -> (
        type: FrameType, body: Bytes
    ) {
        var reports: [TaskReport] = []
        var held: [HeldVersion] = []
        for task in tasks {
            let status: TaskStatus = make {
                $0.state = chance.pick([.starting, .running, .failed])
                $0.exitCode = 1
            }
            reports.append(
                make {
                    $0.taskID = task.id
                    $0.status = status
                })
            for secret in task.spec.secretIDs {
                held.append(
                    make {
                        $0.taskID = task.id
                        $0.secretID = secret
                    })
            }
        }
        let demands: GrantDemands = make { $0.positions = [GrantPosition(grant: "db", volume: "v")] }
        var register = Register()
        register.demands = demands
        register.description = make {
            $0.runners = ["process"]
            $0.attributes = ["a": "b"]
        }
        register.sealKey = Bytes([UInt8](repeating: chance.pick([9, 0]), count: 32))
        register.tasks = reports
        register.held = held
        let report: ReportTasks = make {
            $0.session = session
            $0.demands = demands
            $0.tasks = reports
            $0.held = held
        }
        let applied: AssignmentApplied = make {
            $0.session = session
            $0.held = held
        }
        // Stretched as a whole, a registration mostly grows in its reports.
        var boastful = register
        boastful.description = register.description.map { chance.stretched($0, to: 2 * StoreLimits.descriptionBytes) }
        return switch chance.below(5) {
        case 0: (.register, chance.excessive(register).encoded())
        case 4: (.register, boastful.encoded())
        case 1: (.assignmentApplied, chance.excessive(applied).encoded())
        default: (.reportTasks, chance.excessive(report).encoded())
        }
    }

    /// The last frame of a stream that the leader opened with a frame of `type`.
    package mutating func streamAnswer(to type: FrameType) -> (type: FrameType, body: Bytes) {
        let failure = Failure(.unavailable, "no")
        return switch type {
        case .execStart: (.execExit, chance.brimming(make { $0.failure = failure } as ExecExit).encoded())
        case .logsStart: (.logsEnd, chance.brimming(make { $0.failure = failure } as LogsEnd).encoded())
        default: (.taskUsage, chance.brimming(make { $0.failure = failure } as TaskUsage).encoded())
        }
    }
}
