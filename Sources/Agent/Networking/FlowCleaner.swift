import Meanings
import Model
import NameService

/// Decides which entries of connection tracking must go, since they would keep clients on a task that has left.
///
/// A task that leaves loses its UDP and unanswered entries at once, and established ones when it has ended.
struct FlowCleaner: Sendable {
    /// The addresses that take traffic, and those that have and whose tasks may still run.
    private var serving: Set<IPv4Address> = []
    private var served: Set<IPv4Address> = []
    /// The UDP ports that lead to a task.
    private var openPorts: Set<UInt16> = []
    /// The entries that the last pass was to remove, until it is known to have done so.
    private var pending: [String] = []

    static let subject = "the removal of stale connections"
    /// While conntrack fails, the newest are kept.
    private static let mostPending = 64

    mutating func finishPass(hasFailed: Bool) { pending = hasFailed ? pending.suffix(Self.mostPending) : [] }

    /// The tasks that have left and may still run. No repeated SYN may reach them: conntrack lists the unanswered entries
    /// first and deletes them afterwards, so it would cut a connection that is answered in between.
    func leaving(in plan: NetworkPlan) -> Set<IPv4Address> {
        served.intersection(plan.addresses).subtracting(Self.serving(in: plan))
    }

    private static func serving(in plan: NetworkPlan) -> Set<IPv4Address> {
        Set(plan.virtuals.values.joined()).union(plan.ports.flatMap(\.backends).map(\.address))
    }

    mutating func actions(for plan: NetworkPlan) -> [HostAction] {
        let now = Self.serving(in: plan)
        let ended = served.subtracting(plan.addresses)
        let left = serving.subtracting(now).subtracting(ended)
        let ports = Set(plan.ports.filter { $0.port.isUDP && !$0.backends.isEmpty }.map(\.port.port))
        var filters = ended.sorted().map { "--reply-src \($0)" }
        filters += left.sorted().flatMap { ["--reply-src \($0) -p udp", "--reply-src \($0) -p tcp --state SYN_SENT"] }
        // A client that sent before the port led anywhere has an entry without a translation.
        filters += ports.subtracting(openPorts).sorted().map { "-p udp --orig-port-dst \($0) --reply-port-src \($0)" }
        serving = now
        served = served.subtracting(ended).union(now)
        openPorts = ports
        pending += filters
        guard !pending.isEmpty else { return [] }
        // conntrack reads a list from version 1.4.7 on.
        let list = HostCommand(["conntrack", "--load-file", "-"], input: pending.map { "-D \($0)" })
        let singles = pending.map { HostCommand(["conntrack", "-D"] + $0.split(separator: " ").map { String($0) }) }
        return [.runOr(first: Self.lenient(list), singles.map(Self.lenient), subject: Self.subject)]
    }

    /// conntrack counts it as a failure if no entry matches.
    private static func lenient(_ command: HostCommand) -> HostCommand {
        var command = command
        command.harmless = "flow entries have been deleted"
        return command
    }
}
