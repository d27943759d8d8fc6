import Model

/// Explains to a user why no node takes a task.
///
/// The scheduler counts here how many nodes have failed each condition. The counts become a sentence in Swarm's words,
/// with the most frequent reason first: "no suitable node (insufficient resources on 2 nodes; 1 node not available for
/// new tasks)".
struct Refusals: Error {
    enum Reason: Int, CaseIterable {
        case unavailable, resources, runner, constraints, maxReplicas, full, hostPort, release, share
    }

    /// The runner that the task needs.
    var runner = ""
    private var counts: [Reason: Int] = [:]
    /// How many nodes have each obstacle to the task's networks.
    var obstacles: [String: Int] = [:]

    /// How many nodes would suit the task, but have a fault of their own, such as a full disk.
    private var faults: [FaultReason: Int] = [:]

    mutating func countFault(_ fault: Fault) { faults[fault.reason, default: 0] += 1 }

    mutating func countRefusal(_ reason: Reason) { counts[reason, default: 0] += 1 }

    /// Whether the nodes would take the task if they had fewer others.
    var isForRoom: Bool {
        let ofRoom: [Reason] = [.resources, .maxReplicas, .full, .hostPort]
        return faults.isEmpty && obstacles.isEmpty && !counts.isEmpty && counts.keys.allSatisfy(ofRoom.contains)
    }

    /// Whether some node would suit the task if it had no fault of its own.
    var hasFaultyNode: Bool { !faults.isEmpty }

    private var sortedFaults: [(key: FaultReason, value: Int)] { faults.sorted { $0.key.rawValue < $1.key.rawValue } }

    var fault: Fault {
        let lacksEngine = counts[.runner] != nil && runner == "container"
        let ofCounts: FaultReason =
            counts[.share] != nil ? .volumeAway : lacksEngine ? .noContainerRunner : .unspecified
        return Fault(sortedFaults.first?.key ?? ofCounts, text: explanation)
    }

    var explanation: String { reasons.isEmpty ? "no suitable node" : "no suitable node (\(reasons))" }

    var reasons: String {
        let reasons = Reason.allCases.filter { counts[$0] != nil }
            .sorted { (counts[$1] ?? 0, $0.rawValue) < (counts[$0] ?? 0, $1.rawValue) }
        let sentences =
            sortedFaults.map(sentence) + reasons.map { sentence($0, counts[$0] ?? 0) }
            + obstacles.sorted { $0.key < $1.key }.prefix(3).map { "on \($1) node\($1 == 1 ? "" : "s"): \($0)" }
        return sentences.joined(separator: "; ")
    }

    private func sentence(_ fault: FaultReason, _ count: Int) -> String {
        let words =
            switch fault {
            case .engineFailed: "the container engine is down"
            case .diskFailed: "the disk is full or refuses writes"
            case .networkFailed: "tasks can't be connected to networks"
            default: "the host fails"
            }
        return "\(words) on \(count) node\(count == 1 ? "" : "s")"
    }

    private func sentence(_ reason: Reason, _ count: Int) -> String {
        let nodes = "\(count) node\(count == 1 ? "" : "s")"
        return switch reason {
        case .unavailable: "\(nodes) not available for new tasks"
        case .resources: "insufficient resources on \(nodes)"
        case .runner: "no \(runner) runner on \(nodes)"
        case .release: "conclaved is too old for this task on \(nodes)"
        case .constraints: "scheduling constraints not satisfied on \(nodes)"
        case .full: "the limit of \(PlanLimits.nodeTasks) tasks or \(PlanLimits.nodeFiles) files is reached on \(nodes)"
        case .share: "a network share is not mounted on \(nodes)"
        case .hostPort: "host-mode port already in use on \(nodes)"
        case .maxReplicas: "max replicas per node limit exceed"
        }
    }
}
