import Bytes
import Cryptography
import Meanings
import Model
import Node
import Sealing
import Store
import Wire

/// Plays one story about the default lock on six hosts with real daemons, some of which have a TPM.
///
/// The cluster begins with one manager, at this release's level or the previous one's. Most events are interrupted by a crash
/// or by a power cut. Each failure begins with the name of a demand, which `Tests/README.md` lists.
package final class LockStory {
    package typealias Failure = ClusterSimulation.Failure

    package let cluster: ClusterSimulation
    let plot: LockPlot
    /// The keys that a person has, the newest last. Only that one is left once all managers have heard of it.
    var recoveryKeys: [AgreementKey] = []
    /// The hosts' disks at each rest since a pair last had a reason to end.
    var snapshots: [[SimulatedFiles.Image]] = []
    /// The hosts whose managers may need a person at their next boot.
    var excused: Set<Int> = []

    /// The time in which a manager opens once all hosts run.
    private static let unlockSeconds: UInt64 = 5

    var world: SimulatedWorld { cluster.world }

    package init(_ plot: LockPlot) {
        self.plot = plot
        cluster = ClusterSimulation(seed: plot.seed, managers: 6, workers: 0)
    }

    package func play() throws(Failure) {
        try setUp()
        for event in plot.events {
            cluster.noteInStory("event: \(event.rawValue)")
            try perform(event)
            try comeToRest()
        }
        try cutPower()
        try comeToRest()
    }

    private func setUp() throws(Failure) {
        // Other searches check the keys of a majority, and need managers that stay managers.
        cluster.isRestored = true
        for node in cluster.nodes where world.below(4) == 0 { node.host.tpm = [:] }
        cluster.bootAll("\(plot)")
        planLooks()
        let first = cluster.nodes[0]
        try cluster.awaitReply(first, .initCluster(InitCluster { $0.name = first.host.name }))
        var secret = PutSecret { $0.spec = SecretSpec { $0.name = "value" } }
        secret.value = SecretBox(text: "the only copy")
        try cluster.awaitReply(first, .putSecret(secret))
        for _ in 0..<world.below(4) { try join(as: world.pick([.worker, .manager])) }
        if store?.level != FeatureLevel.own {
            cluster.noteInStory("the cluster is upgraded")
            for node in cluster.nodes {
                node.kill()
                cluster.boot(node)
                try cluster.advanceSeconds(world.pick([0, 3]))
            }
        }
        try cluster.advance(for: 60, until: { store?.level == FeatureLevel.own }, else: { "the upgrade does not end" })
        while store?.recoveryKey == nil {
            try perform(.newKey)
            try comeToRest()
        }
    }

    // MARK: - The cluster, as its owner sees it

    var leader: SimulatedNode? {
        cluster.nodes.filter { $0.daemon?.leadership != nil }.max {
            $0.daemon?.store?.term ?? .zero < $1.daemon?.store?.term ?? .zero
        }
    }

    var store: ReplicatedStore? { leader?.daemon?.store }

    func row(of node: SimulatedNode) -> Node? { node.daemon?.inspectedNode.flatMap { store?.node($0) } }
    func nodes(_ role: Role) -> [SimulatedNode] { cluster.nodes.filter { row(of: $0)?.role == role } }

    /// Sends a request, and waits for the answer or the end of its daemon.
    @discardableResult
    func attempt(_ operation: Operation, at node: SimulatedNode? = nil) throws(Failure) -> Reply? {
        guard let node = node ?? leader, let process = node.process else { return nil }
        var answer: SimulatedClient.Answer?
        cluster.sendRequest(operation, to: node) { answer = $0 }
        try cluster.advance(
            for: 90, until: { answer != nil || !process.isAlive }, else: { "a request is not answered" })
        if case .failure(let failure)? = answer { cluster.noteInStory("refused: \(failure.message)") }
        return try? answer?.get()
    }

    // MARK: - Demands that always hold

    private func planLooks() {
        world.plan(after: 20_000 + world.below(200_000)) { [weak self] in
            self?.checkDisks()
            self?.planLooks()
        }
    }

    func checkDisks() {
        guard !cluster.isOnSnapshots else { return }
        let rows = store?.memberRows ?? []
        for node in cluster.nodes {
            let disk = StolenDisk(of: node.host)
            let row = rows.first { row in disk.keyrings.contains { $0.nodeID == row.id } }
            if row?.description?.lock?.isLocked == true, row?.description?.lock?.since != .zero, disk.revealsKeys {
                cluster.recordViolation(
                    "reveals: status calls the disk of \(node.host.name) locked, and it opens alone")
            }
            if !recoveryKeys.isEmpty, !disk.opens(withOneOf: recoveryKeys) {
                cluster.recordViolation("key: the recovery key does not open the disk of \(node.host.name)")
            }
        }
    }

    // MARK: - Coming to rest

    /// Boots the hosts that are off, in any order, and waits until no manager is locked.
    func bootAll() throws(Failure) {
        for node in cluster.nodes { node.cancelDiskFault() }
        for node in cluster.nodes.shuffled(using: &world.random) where !node.isRunning {
            cluster.boot(node)
            try cluster.advanceSeconds(world.pick([0, 0, 2]))
        }
        func locked() -> [SimulatedNode] { cluster.nodes.filter { $0.daemon?.isLocked == true } }
        for _ in 0..<Self.unlockSeconds where !locked().isEmpty { try cluster.advanceSeconds(1) }
        for node in locked() where excused.contains(node.host.index) {
            cluster.noteInStory("a person unlocks \(node.host.name)")
            for key in recoveryKeys {
                try attempt(.unlockNode(UnlockNode { $0.key = RecoveryKeyText.text(of: key) }), at: node)
            }
        }
        // A manager that was demoted or removed meanwhile has no holders left, and hears of that from a leader.
        func isManager(_ node: SimulatedNode) -> Bool {
            store.map { $0.nodes(named: node.host.name).contains { $0.role == .manager } } ?? true
        }
        for _ in 0..<10 where !locked().isEmpty && store == nil { try cluster.advanceSeconds(1) }
        if let node = locked().first(where: isManager) {
            throw cluster.failure("person: \(node.host.name) stays locked, although all hosts are back")
        }
    }

    /// Finishes what a crash has interrupted, and waits until each manager has the openers that it can have.
    private func comeToRest() throws(Failure) {
        var what: String? = ""
        for _ in 0..<150 where what != nil {
            if cluster.nodes.contains(where: { !$0.isRunning || $0.daemon?.isLocked == true }) { try bootAll() }
            try cluster.advanceSeconds(1)
            try tidyUp()
            what = unrest()
        }
        if let what { throw cluster.failure("locks: \(what)") }
        for node in cluster.nodes { node.host.cancelDiskFault() }
        recoveryKeys.removeAll { $0.publicKey.bytes != store?.recoveryKey?.key }
        excused = []
        checkDisks()
        snapshots = snapshots.suffix(3) + [cluster.nodes.map { $0.host.files.takeImage() }]
    }

    /// Removes the rows of nodes that are gone, and the state of nodes that have no row.
    private func tidyUp() throws(Failure) {
        guard let store else { return }
        for row in store.allNodes {
            guard let host = cluster.nodes.first(where: { $0.host.name == row.name }), let daemon = host.daemon,
                !daemon.isLocked, daemon.inspectedNode != row.id || row.isCompromised
            else { continue }
            try removeRow(row)
        }
        for node in cluster.nodes where store.nodes(named: node.host.name).isEmpty {
            guard node.daemon?.inspectedNode != nil || node.daemon?.isLocked == true else { continue }
            try attempt(.leaveCluster(LeaveCluster { $0.force = true }), at: node)
        }
    }

    func removeRow(_ row: Node) throws(Failure) {
        snapshots = []
        try attempt(
            .deleteNode(
                DeleteNode {
                    $0.reference = row.id.description
                    $0.force = true
                }))
    }

    /// How the locks differ from what the cluster's hosts allow; `nil`: they don't.
    private func unrest() -> String? {
        guard let store, let keys = store.keyState else { return "there is no leader" }
        let policy = store.cluster?.lock ?? LockPolicy()
        guard keys.wanted.isEmpty, keys.stagedEpoch == 0, store.cluster?.oldKeys.isEmpty == true else {
            return "keys are being rotated"
        }
        let members = cluster.nodes.filter { row(of: $0) != nil }
        guard members.count == store.nodes.count,
            members.count == cluster.nodes.count(where: { $0.daemon?.inspectedNode != nil })
        else { return "a node is missing or left over" }
        let managers = nodes(.manager)
        guard store.configuration.voters.count == managers.count else { return "a manager has no vote" }
        for node in members {
            guard let row = row(of: node), row.status?.state == .ready, row.spec?.role == row.role,
                (node.daemon?.member != nil) == (row.role == .manager), row.address == node.address
            else { return "\(node.host.name) is not ready" }
            let disk = StolenDisk(of: node.host)
            let wantsLock = row.role == .manager && policy.recoveryKey != nil && !policy.noDefaultLock
            let holders = disk.slots.holders.compactMap { slot in
                members.first {
                    StolenDisk(of: $0.host).halves.halves.contains {
                        slot.key(with: $0.half) != nil && $0.manager?.address == node.address
                    }
                }
            }
            let wanted = wantsLock ? min(NodeLock.mostHolders, members.count - 1) : 0
            guard holders.count == wanted, disk.slots.holders.count == wanted else {
                return "\(node.host.name) has \(holders.count) holders that work, in place of \(wanted)"
            }
            let hasTPM = disk.slots.tpm.map { node.host.tpm?[$0.credential] != nil }
            guard hasTPM == (wantsLock && node.host.tpm != nil ? true : nil) else {
                return "the TPM of \(node.host.name) is not used as it should be"
            }
            guard row.role != .manager || row.description?.lock?.isLocked == !disk.slots.isEmpty else {
                return "status is wrong about \(node.host.name)"
            }
            guard row.role != .manager || node.daemon?.inspectedKeys?.keyring.lock == store.cluster?.lock else {
                return "\(node.host.name) lacks the present policy"
            }
            let held = disk.halves.managers.map(\.nodeID)
            guard held.allSatisfy({ id in managers.contains { $0.daemon?.inspectedNode == id } }) else {
                return "\(node.host.name) keeps the half of a former manager"
            }
        }
        return nil
    }
}
