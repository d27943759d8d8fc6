import CommandLine
import Meanings
import Model
import Text
import Wire

/// Makes a deploy wait until Docker Swarm has released the networks that the stack needs.
///
/// A user who moves from Swarm runs `docker stack rm shop`, and deploys `shop` here at once. But each Docker engine
/// keeps Swarm's network `shop_default` until its last task there has ended. The cluster would mistake that network for
/// a local bridge, and tasks on different nodes could not reach each other. Waiting also keeps Swarm's old task and our
/// new one from running at the same time.
struct SwarmNetworks {
    /// A node that still has one of Swarm's networks.
    private struct Holder {
        let network: String
        let node: String
        let isAttachable: Bool
    }

    private let stack: String
    private let session: Session
    private let names: Set<String>

    /// - Parameter names: without the networks that the cluster has already, which stay as they are.
    init(of stack: String, naming names: Set<String>, _ session: Session) {
        self.stack = stack
        self.session = session
        self.names = names
    }

    /// Fails if Swarm still has any of the networks. A dry run uses this instead of waiting.
    func refuseAny() throws(Failure) {
        guard !names.isEmpty else { return }
        let holders = try findHolders { (operation) throws(Failure) in try session.askDaemon(operation) }
        if !holders.isEmpty { throw refusal("stack \(stack.printable) can't be deployed yet", holders) }
    }

    /// Waits until Swarm's networks are gone, for two minutes or as long as `--timeout` says. If only attachable
    /// networks remain, the deploy goes on with a warning, since tasks on the same node can join those.
    func awaitRemoval() throws(Failure) {
        guard !names.isEmpty else { return }
        var holders = try findHolders { (operation) throws(Failure) in try session.askDaemon(operation) }
        guard !holders.isEmpty else { return }
        session.printNote("Waiting, since \(Self.describe(holders))")
        let limit: Duration? = session.parsed.isGiven("timeout") ? nil : .seconds(120)
        _ = try session.poll(for: limit) { (ask) throws(Failure) in
            holders = try findHolders(ask)
            return holders.isEmpty ? nil : Self.describe(holders)
        }
        guard holders.allSatisfy(\.isAttachable) else {
            throw refusal("stack \(stack.printable) was not deployed", holders)
        }
        guard !holders.isEmpty else { return }
        session.printWarning("\(Self.describe(holders)); tasks on other nodes can't join it. \(cure)")
    }

    private func findHolders(_ ask: Session.Asking) throws(Failure) -> [Holder] {
        guard case .nodes(let list)? = try ask(.listNodes(ListObjects())).result else { throw .unexpected }
        return list.nodes.compactMap(\.node).flatMap { node -> [Holder] in
            let own = node.description?.network ?? NodeNetwork()
            return own.swarmNetworks.filter(names.contains).map {
                Holder(network: $0, node: node.name, isAttachable: own.attachableNetworks.contains($0))
            }
        }
    }

    private static func describe(_ holders: [Holder]) -> String {
        Dictionary(grouping: holders, by: \.network).sorted { $0.key < $1.key }.map { network, holders in
            "Docker Swarm still has network \(network) on \(holders.map(\.node).sorted().joined(separator: ", "))"
        }.joined(separator: "; ").printable
    }

    private var cure: String {
        "conclave import swarm --stack \(stack.printable) moves a stack together with those that share its networks"
    }

    private func refusal(_ message: String, _ holders: [Holder]) -> Failure {
        Failure(
            .conflict, message, why: Self.describe(holders),
            try: "\(cure); or remove Swarm's stacks on that network, and the network itself")
    }
}
