import Model
import Queries
import SharedRules
import Store

/// Says whether a driver can reach a service of the cluster now, and at which addresses.
///
/// For example, a driver that rotates a database's password must connect to the database's task. If that task is still
/// starting, the driver's run should wait. If the service is missing or keeps failing, the run should fail and say why.
package struct ServerState: Equatable, Sendable {
    /// How long a program may run before it answers: a database first makes its files, or replays its log.
    private static let warmUpMilliseconds: UInt64 = 90_000

    package let bound: BoundService
    /// The tasks that run, with their addresses.
    package private(set) var tasks: [(id: TaskID, address: String, isInNetwork: Bool)] = []
    /// Why the service can't be reached, and will not be soon. If this is `nil` and there is no task, the service is
    /// starting or its stack is stopped.
    package private(set) var absence: String?
    /// Whether a task may not answer yet.
    package private(set) var isWarmingUp = false

    /// Whether programs wait for the service, instead of failing.
    package var isStarting: Bool { tasks.isEmpty && absence == nil }

    package static func == (left: Self, right: Self) -> Bool {
        left.bound == right.bound && left.tasks.map(\.id) == right.tasks.map(\.id)
    }

    /// - Parameter leader: the node on which the driver runs.
    package init(
        _ bound: BoundService, in store: ReplicatedStore, _ observed: Observations, leader: NodeID,
        at time: Timestamp
    ) {
        self.bound = bound
        guard let service = store.service(boundAs: bound) else {
            absence = "service \(bound.service) does not exist"
            return
        }
        guard !service.isStopped else { return }
        let all = store.tasks(of: service.id).filter { !$0.isBygone }
        for task in all where task.isActive && observed.tasks[task.id]?.state == .running {
            if let address = task.addresses.first?.address {
                tasks.append((task.id, "\(IPv4Address(address))", true))
            } else if let address = Self.hostAddress(of: task, leader: leader, store) {
                tasks.append((task.id, address, false))
            } else {
                let local = task.spec?.networkNames.first { store.network(named: $0)?.isLocal == true }
                let advice = local.map { "its network is local to each node: conclave network move \($0)" }
                absence =
                    "service \(bound.service) has no address in a network of the cluster; "
                    + (advice ?? "give it one with --network")
            }
            let since = observed.tasks[task.id]?.since ?? .zero
            if time < since.adding(milliseconds: Self.warmUpMilliseconds) { isWarmingUp = true }
        }
        guard tasks.isEmpty else {
            absence = nil
            return
        }
        guard absence == nil else { return }
        if service.hold == nil, service.spec?.replicated?.replicas == 0 {
            absence = "service \(bound.service) has no replicas"
        } else if let lacking = PositionHistory.all(of: all, observed, at: time).first(where: \.lacksTask) {
            absence = (lacking.fault ?? Fault()).prefixed("service \(bound.service) runs no task: ").text
        } else if all.isEmpty, service.hold == nil,
            (service.meta?.updated ?? time).adding(milliseconds: PositionHistory.failureMilliseconds) <= time
        {
            absence = "service \(bound.service) has no task"
        }
    }

    /// The address of a task that is in its host's network.
    private static func hostAddress(of task: StoredTask, leader: NodeID, _ store: ReplicatedStore) -> String? {
        guard task.spec?.container == nil || task.spec?.networks.contains(where: { $0.network == "host" }) == true
        else { return nil }
        guard task.nodeID != leader else { return "127.0.0.1" }
        let node = store.node(task.nodeID)
        for text in [node?.address ?? "", node?.status?.address ?? ""] where IPAddress(endpoint: text) != nil {
            if let host = SocketAddress(text, defaultPort: 1)?.host { return host }
        }
        return nil
    }
}
