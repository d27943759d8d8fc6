import Meanings
import Model

/// How far a task has come with the versions that it should have, according to its node's reports. From this, a rollout
/// decides whether to wait, to go on, or to count a failure.
package enum DeliveryStatus: Equatable, Sendable {
    /// What a task is still waiting for. It is turned into text only for display: the planner judges thousands of tasks
    /// in one turn.
    package enum Lag: Equatable, Sendable, ExpressibleByStringLiteral {
        case task(String)
        case file(name: String, version: UInt64, stage: DeliveryStage?)

        package init(stringLiteral text: String) { self = .task(text) }

        package var text: String {
            switch self {
            case .task(let text): text
            case .file(let name, let version, let stage?): "\(name)@\(version) is \(stage.word)"
            case .file(let name, let version, nil): "its node has not reported \(name)@\(version)"
            }
        }
    }

    case behind(Lag)
    /// The task runs, and has accepted every version.
    case confirmed
    /// The task has refused a version, or can't be restarted for it.
    case failed(Fault)
    /// A failure of its node keeps the task from going on. It says nothing about the versions, and the node tries again.
    case obstructed(Fault)
}

extension [HeldVersion] {
    /// What a task's node has reported about the version `due`. A report from before the rollout was resumed or
    /// reversed belongs to an earlier attempt, and does not count.
    func line(answering due: SourceVersion) -> HeldVersion? {
        self[due.source].flatMap { $0.version == due.version && $0.attempt >= due.attempt ? $0 : nil }
    }
}

extension HeldVersion {
    /// Whether nothing is left to do for `due`, including a signing key's other versions.
    func confirms(_ due: SourceVersion) -> Bool { confirmed && edition == due.edition }
}
