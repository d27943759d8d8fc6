import DockerJSON
import Meanings
import Model
import Text

/// Why a task of a service fails or waits, as a waiting command, `service ps` and the console show it.
package struct Cause: Equatable, Sendable {
    package enum Kind: Sendable {
        /// No node takes the task.
        case pending
        /// Its program runs, and has not passed its health check.
        case starting
        /// It is a migration that has not ended.
        case running
        case ended
        /// It has ended, and has made the update go back. That is not a cause of the present spec.
        case rolledBack
        /// Its node can't prepare its successor.
        case unproven
        /// There is no such task, since no node meets the constraints.
        case unplaced
    }

    package let kind: Kind
    package let task: StoredTask
    let node: String
    /// If `needsNodes`: the cluster's nodes.
    package var nodes: [Node] = []
    /// `nil`: it was not fetched.
    package var output: LastOutput?

    private static let mostCheckLines = 20

    init(_ kind: Kind, _ shown: ShownTask) {
        self.kind = kind
        task = shown.task ?? StoredTask()
        node = shown.nodeName
    }

    package var fault: Fault? { kind == .unproven ? nil : task.status?.fault }
    /// Equal for the tasks that have failed in the same way.
    package var signature: String { "\(task.serviceID) \(task.serviceRevision) \(task.state) \(fault?.text ?? "")" }
    /// Whether its output can still change.
    package var isLive: Bool { kind == .starting || kind == .running }
    package var hasProgram: Bool { isLive || task.status?.exitCode != nil }
    package var needsNodes: Bool { kind == .pending || kind == .unplaced }
    /// `false`: the nodes show that it is not the cause after all.
    package var holds: Bool { kind != .unplaced || !nodes.isEmpty && !nodes.contains { task.spec?.allows($0) == true } }
}

// MARK: - In words

extension Cause {
    /// One sentence, without a program's output.
    package var headline: String {
        let name = "task \(task.name)"
        let onNode = node.isEmpty ? "" : " on \(node)"
        switch kind {
        case .pending: return "\(name) waits: \(fault?.text ?? "")"
        case .starting where task.status?.reason == .awaitsListening:
            return "\(name)\(onNode) does not listen yet on a port that its predecessor had"
        case .starting: return "\(name)\(onNode) has not passed its health check yet"
        case .running: return "\(name)\(onNode) has not completed yet"
        case .ended: return "\(name) \(ending(onNode))"
        case .rolledBack: return "the last update was rolled back, since \(name) \(ending(onNode))"
        case .unplaced: return "no node meets the constraints of \(task.serviceName)"
        case .unproven: return "\(name)\(onNode) was not replaced: \(task.status?.nextError ?? "")"
        }
    }

    private func ending(_ onNode: String) -> String {
        guard let fault else {
            return task.state == .complete
                ? "ended\(onNode) with exit code 0, but a service's program must keep running"
                : "ended\(onNode): \(task.status?.message ?? "")"
        }
        return (task.state == .rejected ? "was rejected" : "failed") + onNode
            + (fault.text.isEmpty ? "" : ": \(fault.text)")
    }

    /// What the spec and the nodes add to the headline.
    package var facts: [String] { limit + (task.spec?.unmetConstraints(on: nodes) ?? []).map { "Constraint \($0)" } }

    private var limit: [String] {
        if kind == .pending { return reservation }
        let memory = task.spec?.limits?.memoryBytes ?? 0
        if fault?.reason == .outOfMemory {
            return memory == 0
                ? ["It has no memory limit, so its node has run out of memory."]
                : ["Its memory limit is \(Quantities.bytes(Int64(clamping: memory)))."]
        }
        // The codes of SIGXCPU and SIGXFSZ.
        let name = [152: "cpu", 153: "fsize"][task.status?.exitCode ?? 0]
        return (task.spec?.program?.ulimits ?? []).filter { $0.name == name }.map {
            "It has reached its ulimit \($0.name)=\($0.soft)."
        }
    }

    private var reservation: [String] {
        let wanted = task.spec?.reservations ?? Resources()
        let allowed = nodes.filter { task.spec?.allows($0) == true }
        func line(_ amount: UInt64, of total: (Node) -> UInt64, _ words: (UInt64) -> String) -> [String] {
            guard amount > 0, let most = allowed.map(total).max() else { return [] }
            return ["It reserves \(words(amount)), and its largest node has \(words(most)) for all tasks."]
        }
        return line(wanted.memoryBytes, of: \.facts.memoryBytes) { Quantities.bytes(Int64(clamping: $0)) }
            + line(wanted.cpuNano, of: \.facts.cpuNano) { "\(Double($0) / 1e9) CPUs" }
    }

    /// What the task's program, its health check and its engine have said, each under its title. It is safe to print.
    package var quotations: [(title: String, lines: [String])] {
        func lines(_ output: ProgramOutput) -> [String] {
            let all = output.revealed.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
            return all.reversed().drop(while: \.isEmpty).reversed().map { String($0).withoutColours.printableLine }
        }
        var found: [(title: String, lines: [String])] = []
        if let check = output?.check {
            let said = Array(lines(check.output).prefix(Self.mostCheckLines))
            let title = "Its last health check failed" + (check.text.isEmpty ? "" : " (\(check.text.printable))")
            found.append((title + (said.isEmpty ? ", and printed nothing." : ":"), said))
        }
        if let fault, !fault.output.isEmpty, fault.reason != .unhealthy || output?.check == nil {
            found.append(
                (fault.reason == .unhealthy ? "Its last health check failed:" : "The error:", lines(fault.output)))
        }
        guard let output else { return found }
        let said = lines(output.lines)
        if said.isEmpty, let failure = output.failure {
            let advice = "try: conclave logs \(task.id.short)"
            return found + [("Its last lines can't be shown: \(failure.message.printable); \(advice)", [])]
        }
        return found + [(said.isEmpty ? "Its program has printed nothing." : "Its last lines:", said)]
    }
}

extension String {
    /// Without the escape sequences that set colours.
    fileprivate var withoutColours: String {
        let parts = split(separator: "\u{1B}[" as Substring, omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts.first ?? "")) { text, part in
            let rest = part.drop { $0.isNumber || $0 == ";" }
            return text + (rest.first == "m" ? rest.dropFirst() : "\u{1B}[" + part)
        }
    }
}
