import DockerJSON
import Metrics
import Model
import Text
import Wire

/// What needs an operator's action.
extension Overview {
    /// How long a task may take to start, its pull included, before its absence is a problem.
    private static let startMilliseconds: UInt64 = 300_000

    func findProblems() -> [Problem] {
        let status = sample.cluster ?? sample.own ?? ClusterStatus()
        let warnings = (status.warnings + status.careful).map { Problem(tone: .warning, text: $0.withoutProgramOutput) }
        let ofObjects =
            isLed ? nodeProblems + sample.services.compactMap(serviceProblem) + grantProblems + rolloutProblems : []
        let all = daemonProblems + managerProblems(status) + ofObjects + warnings
        return all.filter { $0.tone == .bad } + all.filter { $0.tone != .bad }
    }

    private var daemonProblems: [Problem] {
        switch sample.state {
        case .down:
            [
                Problem(
                    tone: .bad, text: "the daemon does not answer: \(sample.failure?.why ?? "")",
                    advice: "systemctl status conclaved")
            ]
        case .locked: [Problem(tone: .bad, text: "this manager is locked", advice: "conclave swarm unlock")]
        case .outside:
            [Problem(tone: .warning, text: "this node is not part of a cluster", advice: "conclave swarm init")]
        case .disconnected:
            [
                Problem(
                    tone: .bad, text: "this worker has no leader: \(sample.own?.state ?? "")",
                    advice: "conclave status")
            ]
        case .noQuorum:
            [
                Problem(
                    tone: .bad,
                    text:
                        "the cluster has no leader: tasks keep running, but nothing can change, and this page may be out of date",
                    advice: "conclave status")
            ]
        case .leader, .standby, .worker:
            sample.failure.map { [Problem(tone: .warning, text: "this page is incomplete: \($0.message)")] } ?? []
        }
    }

    private func managerProblems(_ status: ClusterStatus) -> [Problem] {
        status.members.filter { !$0.isSound }.map { member in
            let why = member.full ? "has a full disk" : member.recovering ? "is recovering its log" : "is unreachable"
            return Problem(
                tone: .bad, text: "manager \(member.name) \(why)",
                advice: "ssh \(SocketAddress(member.address)?.host ?? member.name) journalctl -u conclaved")
        }
    }

    private var nodeProblems: [Problem] {
        sample.nodes.compactMap(\.node).compactMap { node in
            if node.pending {
                return Problem(
                    tone: .warning, text: "node \(node.name) waits for approval",
                    advice: "conclave node approve \(node.id.short)")
            }
            // A drained worker was taken out of service on purpose.
            guard node.status?.state == .down, node.role != .manager, node.spec?.availability != .drain else {
                return nil
            }
            return Problem(
                tone: .bad, text: "node \(node.name) went down \(ago(node.status?.since ?? now))",
                advice: "ssh \(SocketAddress(node.address)?.host ?? node.name) journalctl -u conclaved")
        }
    }

    /// Whether a service has too few tasks, even with those that are being replaced, or start without an error.
    func lacksTasks(_ shown: ShownService) -> Bool {
        guard shown.running < shown.desired else { return false }
        func isRecent(_ time: Timestamp?) -> Bool { now < (time ?? .zero).adding(milliseconds: Self.startMilliseconds) }
        let live = tasksByService[shown.service?.id ?? .none, default: []].compactMap(\.task).filter { !$0.hasEnded }
        let taken = Set(live.filter(\.isActive).map(\.name))
        let sound = live.count { task in
            // An update creates a task's successor only once the task has stopped.
            guard task.isActive else {
                return task.desired == .shutdown && isRecent(task.meta?.updated) && !taken.contains(task.name)
            }
            return task.state == .running
                || isRecent(task.meta?.created) && task.failures == 0 && task.status?.error.isEmpty != false
        }
        return sound < shown.desired
    }

    func serviceProblem(_ shown: ShownService) -> Problem? {
        let isShort = lacksTasks(shown)
        guard let service = shown.service, isShort || service.isPaused else { return nil }
        let kind = service.spec?.job == nil ? "service" : "job"
        let text =
            isShort
            ? "\(kind) \(service.name) runs \(shown.running) of \(shown.desired) tasks"
            : "the update of \(service.name) is paused"
        let reason = tasksByService[service.id]?.lazy.compactMap(\.task?.shownError).first { !$0.isEmpty }
        return Problem(
            tone: shown.running == 0 ? .bad : .warning, text: text + (reason.map { ": \($0)" } ?? ""),
            advice: "conclave service ps --no-trunc \(service.name)", link: Subject(service: service.name))
    }

    /// A rollback that failed is a problem for a day, unless a later rollout has followed it. One that worked is none.
    private var rolloutProblems: [Problem] {
        let latest = Set(sample.sources.compactMap(\.object.standing?.rolloutID))
        return sample.rollouts.compactMap(\.rollout).compactMap { rollout in
            guard rollout.state == .rolledBack, latest.contains(rollout.id),
                rollout.hasFailedBack || rollout.spec?.rollback == true && !rollout.troubles.isEmpty,
                now.seconds < (rollout.meta?.updated.seconds ?? 0) + 86_400
            else { return nil }
            return Problem(
                tone: .warning, text: "\(rollout.failureText): \(rollout.message.withoutProgramOutput)",
                advice:
                    "conclave \(rollout.steps.first?.source.kind ?? "secret") rollout inspect --pretty \(rollout.id.short)",
                link: rollout.steps.first.map { Subject(kind: $0.source.kind, name: $0.name) }
            )
        }
    }
}
