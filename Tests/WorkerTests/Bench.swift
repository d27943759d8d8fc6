import Bytes
import Meanings
import Model
import Wire

@testable import Worker

/// An agent, driven by hand.
struct Bench {
    var agent: Agent
    var now = Moment(milliseconds: 1_000)
    let session = SessionID(high: 1, low: 1)
    let secret = SecretID(high: 2, low: 2)

    init(seed: UInt64 = 7) {
        agent = Agent(
            description: NodeDescription(), sealKey: Bytes([UInt8](repeating: 3, count: 32)),
            generator: SplitMix(seed: seed))
    }

    static func manager(_ number: UInt64) -> ManagerAddress {
        ManagerAddress {
            $0.nodeID = NodeID(high: 9, low: number)
            $0.address = "127.0.0.1:\(number)"
        }
    }

    func task(_ number: UInt64, desired: TaskState = .running, secrets: Int = 1) -> StoredTask {
        var task = StoredTask()
        task.id = TaskID(high: 5, low: number)
        task.desired = desired
        var program = ProgramSpec()
        program.command = ["/bin/true"]
        for _ in 0..<secrets {
            let reference = SecretReference {
                $0.secretID = secret
                $0.secretName = "db"
            }
            program.secrets.append(reference)
        }
        task.spec = TaskSpec { $0.program = program }
        return task
    }

    func value(_ task: StoredTask, version: UInt64 = 1) -> AssignmentChange {
        let value = AssignedValue {
            $0.taskID = task.id
            $0.secretID = secret
            $0.version = version
            $0.sealed = [1]
        }
        return AssignmentChange { $0.thing = .value(value) }
    }

    static func versions(_ task: TaskID, _ versions: [SourceVersion]) -> AssignmentChange {
        AssignmentChange { $0.thing = .versions(AssignedVersions { ($0.taskID, $0.versions) = (task, versions) }) }
    }

    func change(_ task: StoredTask) -> AssignmentChange {
        AssignmentChange { $0.thing = .task(task) }
    }

    func assignment(
        _ number: UInt64, _ kind: AssignmentKind, _ changes: [AssignmentChange], more: Bool = false
    ) -> Agent.Event {
        // Unless the test says otherwise, a task is to show the values that come for it.
        var wanted: [TaskID: [SourceVersion]] = [:]
        for case .value(let value)? in changes.map(\.thing) {
            wanted[value.taskID, default: []].append(SourceVersion(.secret(value.secretID), value.version))
        }
        for case .versions(let given)? in changes.map(\.thing) { wanted[given.taskID] = nil }
        let changes = changes + wanted.keys.sorted().map { Self.versions($0, wanted[$0] ?? []) }
        let assignment = Assignment {
            $0.session = session
            $0.kind = kind
            $0.appliesTo = number &- 1
            $0.number = number
            $0.changes = changes
            $0.more = more
        }
        return .assigned(assignment)
    }

    mutating func step(_ event: Agent.Event) -> [Agent.Effect] {
        agent.step(event, at: now)
    }

    /// Brings the session to active.
    mutating func activate(adopted: [AdoptedTask] = []) {
        _ = step(.started(adopted: adopted, managers: [Self.manager(1), Self.manager(2)]))
        _ = step(.connected)
        let registered = Registered {
            $0.session = session
            $0.leaseMilliseconds = 3_000
        }
        _ = step(.registered(registered))
    }

    /// The report that the agent sent when the last session began.
    var reported: ReportTasks?

    /// Loses the session and starts a new one.
    ///
    /// - Parameter meanwhile: runs while the node registers.
    mutating func renewSession(_ meanwhile: (inout Bench) -> Void = { _ in }) {
        _ = step(.lost)
        now = now + .seconds(60)
        _ = step(.wake)
        _ = step(.connected)
        meanwhile(&self)
        let registered = Registered {
            $0.session = session
            $0.leaseMilliseconds = 3_000
        }
        reported = step(.registered(registered)).report
    }

    static func secretBox() -> SecretBox {
        unsafe SecretBox(SecretBytes(count: 1) { unsafe $0[0] = 42 })
    }

    /// Brings a task to running.
    mutating func run(_ task: StoredTask) {
        _ = step(assignment(1, .complete, [value(task), change(task)]))
        _ = step(.opened(task.id, secret, version: 1, Self.secretBox()))
        _ = step(.runner(task.id, .prepared(PreparedTask())))
        _ = step(.runner(task.id, .program(.started(pid: 77))))
    }
}

extension [Agent.Effect] {
    var names: [String] {
        map { String("\($0)".prefix { $0 != "(" }) }.filter { $0 != "wakeAt" }
    }

    var report: ReportTasks? {
        for case .report(let report) in self { return report }
        return nil
    }
}
