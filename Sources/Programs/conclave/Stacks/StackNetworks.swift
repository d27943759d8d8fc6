import Client
import CommandLine
import Glibc
import Model
import Wire

/// Lists, checks and removes the networks of stacks.
struct StackNetworks {
    private let session: Session

    init(_ session: Session) { self.session = session }

    /// Warns if the files declare a network that exists outside the stack with other settings. Stacks share a network
    /// by giving it the same name, and it keeps the settings with which it was created.
    func warnOfDifferences(_ declared: [NetworkSpec]) throws(Failure) {
        // A network whose name begins with the stack's is not shared.
        let named = declared.filter { !$0.name.hasPrefix("\($0.labels[StackLabel.namespace] ?? "")_") }
        guard !named.isEmpty else { return }
        for held in try list(ListObjects()).compactMap(\.network) where held.id != .none && !held.isImplicit {
            guard let wanted = named.first(where: { $0.name == held.name }),
                wanted.labels[StackLabel.namespace] != held.spec?.labels[StackLabel.namespace],
                case let differences = Self.differences(of: held, from: wanted), !differences.isEmpty
            else { continue }
            session.printWarning(
                "network \(held.name) exists outside this stack, and stays as it is: \(differences.joined(separator: ", "))"
            )
        }
    }

    /// The names of the cluster's networks, stored or not.
    func knownNames() throws(Failure) -> Set<String> {
        Set(try list(ListObjects()).compactMap(\.network?.name))
    }

    static func differences(of held: Network, from wanted: NetworkSpec) -> [String] {
        let isInternal = held.spec?.isInternal == true
        let isAttachable = held.spec?.isAttachable == true
        let parts: [(Bool, String)] = [
            (wanted.isInternal != isInternal, isInternal ? "internal" : "not internal"),
            (wanted.isAttachable != isAttachable, isAttachable ? "attachable" : "not attachable"),
            (
                wanted.driver == (held.isLocal ? "overlay" : "bridge"),
                held.isLocal ? "local to each node" : "spanning the nodes"
            ),
            (!wanted.subnet.isEmpty && Subnet(wanted.subnet) != held.subnet, "without the subnet \(wanted.subnet)"),
        ]
        return parts.filter(\.0).map(\.1)
    }

    func list(of stack: String) throws(Failure) -> [ShownNetwork] {
        try list(ListObjects { $0.filters = [StackCommands.namespaceFilter(stack)] })
    }

    /// Removes a network once its last task has ended. If it is still in use at `limit`, it stays, with a note.
    func remove(_ network: Network, until limit: ContinuousClock.Instant) throws(Failure) {
        session.printNote("Removing network \(network.name)")
        let reference = network.id.description
        // This waits by reading, since each refused attempt to remove the network would add an entry to the Raft log.
        while ContinuousClock.now < limit, let shown = try list(session.objectRequest(reference)).first,
            shown.services.isEmpty, shown.tasks > 0
        {
            usleep(100_000)
        }
        do throws(Failure) {
            _ = try session.askDaemon(.deleteNetwork(.named(reference)))
        } catch {
            guard error.code == .conflict else { throw error }
            session.printNote("network \(network.name) stays: \(error.message)")
        }
    }

    /// A node takes a removed network out of its engine a moment later. Compose, started at once, would adopt the network, and
    /// lose it. One that other containers use stays, so the wait is short.
    func awaitOwnEngine(toRemove networks: [Network]) {
        let names = Set(networks.map(\.name))
        guard !names.isEmpty, session.isOnNode, let node = try? session.client().localStatus().nodeID else { return }
        _ = try? session.poll(for: .seconds(3), firstPause: .milliseconds(20)) { _ throws(Failure) in
            let surveys = try session.client().surveyEngines([SurveyEngine { $0.nodeID = node }])
            return surveys.flatMap(\.networks).first(where: names.contains)
        }
    }

    private func list(_ request: ListObjects) throws(Failure) -> [ShownNetwork] {
        try NetworkCommands.listNetworks(request, session)
    }
}
