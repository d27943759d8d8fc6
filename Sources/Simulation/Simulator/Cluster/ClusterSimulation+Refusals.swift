import Cryptography
import Model
import Node
import Raft
import Store
import Wire

// MARK: - News of a node that the log refuses at first

extension ClusterSimulation {
    /// Fills the managers' disks, lets a node die or arrive, and frees the disks again. The seed picks the news.
    ///
    /// The node table and the members must then catch up, although nothing repeats the news.
    package func refuseNews() throws(Failure) {
        load = .updates
        thinking = 4_000_000
        try startCluster("--refusals --seed \(seed)")
        try advance(
            for: 60, until: { users.allSatisfy { $0.services.count == 2 } }, else: { "there are no services" })
        switch seed % 3 {
        case 0: try refuseDeath(of: workers[0])
        case 2 where managers.count > 1: try refuseJoin(of: managers[managers.count - 1], as: .manager)
        default: try refuseJoin(of: workers[0], as: .worker)
        }
        heal()
        try settle()
    }

    private func refuseDeath(of node: SimulatedNode) throws(Failure) {
        let id = node.daemon?.inspectedNode ?? .none
        try withFullDisks(of: managers) {
            noteInStory("\(node.host.name) dies")
            node.losePower()
        }
        try expectAtLeader("\(node.host.name) died, but its row is not down or its tasks are not replaced") {
            $0.node(id)?.status?.state == .down && $0.tasks(on: id).allSatisfy(\.hasEnded)
        }
    }

    /// The node's row is committed while there is room; its first channel opens when there is none.
    private func refuseJoin(of node: SimulatedNode, as role: Role) throws(Failure) {
        let id = try rejoin(node, as: role)
        isolate(node)
        try withFullDisks(of: managers.filter { $0 !== node }) { world.cuts = [] }
        try expectAtLeader("\(node.host.name) has a session, but its row is not ready") {
            $0.node(id)?.status?.state == .ready
        }
        try expectAtLeader("\(node.host.name) stays a learner") { _ in
            leaderDaemon?.consensus?.configuration.voters.count == managers.count
        }
    }

    /// Lets a node leave and join again, and returns its new ID as soon as it has one.
    private func rejoin(_ node: SimulatedNode, as role: Role) throws(Failure) -> NodeID {
        let delete = DeleteNode {
            $0.reference = "\(node.daemon?.inspectedNode ?? .none)"
            $0.force = true
        }
        try awaitReply(node, .leaveCluster(LeaveCluster()))
        try awaitReply(managers[0], .deleteNode(delete))
        sendRequest(try joinRequest(as: role), to: node) { _ in }
        try advance(
            for: 30, until: { node.daemon?.inspectedNode != nil }, else: { "\(node.host.name) can't join again" })
        return node.daemon?.inspectedNode ?? .none
    }

    /// Fills the disks until the leader refuses entries, runs `news`, and frees the disks after several leases.
    private func withFullDisks(of nodes: [SimulatedNode], _ news: () -> Void) throws(Failure) {
        for node in nodes { toggleFullDisk(node.host) }
        let end = world.now + 120_000_000
        // Of two managers either may fill up first, and then the other is given no more.
        let needed = nodes.count == 2 ? nodes.map(\.daemon) : []
        while !(needed + [leaderDaemon]).contains(where: { $0?.consensus?.hasRoom == false }) {
            guard world.now < end else { throw failure("the log does not fill up") }
            sendRequest(largeConfig(), to: managers[0]) { _ in }
            try advanceSeconds(1)
        }
        news()
        try advanceSeconds(12)
        for node in nodes { toggleFullDisk(node.host) }
    }

    var leaderDaemon: Daemon? { managers.first { $0.daemon?.leadership != nil }?.daemon }

    /// Half a segment that does not compress: the log has room for a few segments beyond a full disk.
    private func largeConfig() -> Operation {
        let put = PutConfig {
            $0.spec = ConfigSpec()
            $0.spec?.name = "filler-\(world.now)"
            $0.data = Random.bytes(120_000, from: &world.random)
        }
        return .putConfig(put)
    }

    private func expectAtLeader(_ complaint: String, _ holds: (ReplicatedStore) -> Bool) throws(Failure) {
        try advance(for: 30, until: { leaderDaemon?.store.map(holds) ?? false }, else: { complaint })
    }
}
