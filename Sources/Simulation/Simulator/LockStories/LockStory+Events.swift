import Bytes
import Cryptography
import Meanings
import Model
import Node
import Sealing
import SimulatedDisks
import Store
import Wire

extension LockStory {
    func perform(_ event: LockEvent) throws(Failure) {
        switch event {
        case .newWorker: try interrupting { () throws(Failure) in try join(as: .worker) }
        case .newManager: try interrupting { () throws(Failure) in try join(as: .manager) }
        case .promotion: try changeRole(of: any(of: nodes(.worker)), to: .manager)
        case .demotion: try changeRole(of: nodes(.manager).count > 1 ? any(of: nodes(.manager)) : nil, to: .worker)
        case .leave:
            guard let node = any(of: nodes(.worker) + nodes(.manager).dropFirst()) else { return }
            snapshots = []
            try interrupting { () throws(Failure) in try attempt(.leaveCluster(LeaveCluster()), at: node) }
        case .removal:
            guard let row = any(of: nodes(.worker)).flatMap(row) else { return }
            try interrupting { () throws(Failure) in try removeRow(row) }
        case .compromise: try compromise(any(of: nodes(.worker)))
        case .powerCut: try interrupting { () throws(Failure) in try cutPower() }
        case .loneRestart: try restartAlone(any(of: nodes(.manager)))
        case .deadDisk: try loseDisk(of: any(of: nodes(.worker) + (nodes(.manager).count > 2 ? nodes(.manager) : [])))
        case .newAddress: try move(any(of: nodes(.worker) + nodes(.manager)))
        case .snapshots: try bootSnapshots()
        case .clearedTPM: try clearTPM(of: any(of: nodes(.manager).filter { $0.host.tpm != nil }))
        case .newKey: try replaceKey()
        case .setting:
            snapshots = []
            let isOff = store?.cluster?.lock?.noDefaultLock == true
            try interrupting { () throws(Failure) in
                try attempt(.changeCluster(ChangeCluster { $0.defaultLock = isOff }))
            }
        case .autolock: try tryAutolock()
        case .hour: try passHour()
        }
    }

    private func any(of nodes: [SimulatedNode]) -> SimulatedNode? { nodes.isEmpty ? nil : world.pick(nodes) }

    /// Runs a step, during or just after which a daemon may crash in a write, or all hosts may lose their power.
    private func interrupting(_ step: () throws(Failure) -> Void) throws(Failure) {
        let kind = world.below(5)
        if kind < 3 {
            for node in cluster.nodes where node.daemon?.inspectedNode != nil && world.below(2) == 0 {
                node.host.failDisk(within: 30, world.pick([.power, .kill]))
            }
        }
        try step()
        guard kind >= 2, kind < 4 else { return try cluster.advanceSeconds(6) }
        // Ends right after a crash, if there is one, so that the others are in the middle of the same step.
        let end = world.now + world.below(world.pick([20_000, 1_500_000, 7_000_000]))
        let crashes = cluster.crashes
        try cluster.advance(for: 10, until: { world.now >= end || cluster.crashes > crashes }, else: { "" })
        try cutPower()
    }

    func cutPower() throws(Failure) {
        cluster.noteInStory("all hosts lose their power")
        for node in cluster.nodes {
            node.isRestartPlanned = false
            node.losePower()
            node.host.cancelDiskFault()
        }
        checkDisks()
        try bootAll()
    }

    func join(as role: Role) throws(Failure) {
        guard let node = any(of: cluster.nodes.filter { $0.isRunning && $0.daemon?.inspectedNode == nil }), let leader,
            case .token(let shown)? = try attempt(.getJoinToken(GetJoinToken { $0.role = role }))?.result
        else { return }
        // A manager whose only opener is a node's new pair would not find it in that node's older snapshots.
        snapshots = []
        try attempt(
            .joinCluster(
                JoinCluster {
                    $0.token = shown.token
                    $0.managers = [leader.address]
                }), at: node)
    }

    private func changeRole(of node: SimulatedNode?, to role: Role) throws(Failure) {
        guard let node else { return }
        snapshots = []
        let change = ChangeNode {
            $0.reference = node.host.name
            $0.role = role
        }
        try interrupting { () throws(Failure) in try attempt(.changeNode(change)) }
    }

    private func compromise(_ node: SimulatedNode?) throws(Failure) {
        guard let node, let id = node.daemon?.inspectedNode else { return }
        snapshots = []
        try attempt(
            .changeNode(
                ChangeNode {
                    $0.reference = node.host.name
                    $0.availability = .drain
                }))
        try attempt(.changeCluster(ChangeCluster { $0.compromised = node.host.name }))
        try cluster.advance(
            for: 10,
            until: { cluster.nodes.allSatisfy { !StolenDisk(of: $0.host).slots.contains { $0.holder == id } } },
            else: { "reveals: the compromised \(node.host.name) still opens a manager" })
    }

    private func restartAlone(_ manager: SimulatedNode?) throws(Failure) {
        guard let manager else { return }
        for node in cluster.nodes where node !== manager { node.losePower() }
        manager.kill()
        cluster.boot(manager)
        if manager.daemon?.isLocked == true { throw cluster.failure("person: a restart locks \(manager.host.name)") }
    }

    private func loseDisk(of node: SimulatedNode?) throws(Failure) {
        guard let node else { return }
        snapshots = []
        let rest = (nodes(.worker) + nodes(.manager)).filter { $0 !== node }
        if rest.count == 1, rest[0].host.tpm == nil { excused = [rest[0].host.index] }
        node.loseDisk()
        if world.pick([false, true]) { try cutPower() }
    }

    /// Nobody dials a manager at an address that it has never had.
    private func move(_ node: SimulatedNode?) throws(Failure) {
        guard let node else { return }
        snapshots = []
        if node.host.tpm == nil { excused = [node.host.index] }
        let old = node.address
        node.losePower()
        node.host.move()
        node.advertises = true
        // As the manual says for a manager that has moved.
        for other in cluster.nodes where other !== node && row(of: other)?.role != .manager {
            guard leader == nil, other.daemon?.inspectedKeys?.identity.managers.map(\.address) == [old] else {
                continue
            }
            other.peers = [(node.host.name, node.address)]
            other.kill()
        }
        try bootAll()
    }

    private func clearTPM(of manager: SimulatedNode?) throws(Failure) {
        guard let manager else { return }
        snapshots = []
        if store?.nodes.count == 1 { excused = [manager.host.index] }
        manager.losePower()
        manager.host.tpm = [:]
        try bootAll()
    }

    private func bootSnapshots() throws(Failure) {
        for node in cluster.nodes { node.losePower() }
        let latest = cluster.nodes.map { $0.host.files.takeImage() }
        cluster.isOnSnapshots = true
        for node in cluster.nodes { node.host.files.restore(world.pick(snapshots + [latest])[node.host.index]) }
        var stillLocked = Set(cluster.nodes.map(\.host.name))
        for node in cluster.nodes { cluster.boot(node) }
        try cluster.advance(
            for: 10,
            until: {
                stillLocked.subtract(cluster.nodes.filter { $0.daemon?.isLocked != true }.map(\.host.name))
                return stillLocked.isEmpty
            }, else: { "person: on snapshots of different days, \(stillLocked.sorted()) stay locked" })
        for node in cluster.nodes {
            node.isRestartPlanned = false
            node.losePower()
            node.host.files.restore(latest[node.host.index])
        }
        cluster.isOnSnapshots = false
        try bootAll()
    }

    private func replaceKey() throws(Failure) {
        var generator = SecureGenerator(insecureSeed: world.random.next())
        let key = AgreementKey(random: &generator)
        // Before the first key, no snapshot has a pair.
        if recoveryKeys.isEmpty { snapshots = [] }
        recoveryKeys.append(key)
        let change = ChangeCluster { $0.recoveryKey = RecoveryKey { $0.key = key.publicKey.bytes } }
        try interrupting { () throws(Failure) in try attempt(.changeCluster(change)) }
    }

    /// Under autolock no opener is used, so a power cut rightly needs a person.
    private func tryAutolock() throws(Failure) {
        snapshots = []
        try attempt(.changeCluster(ChangeCluster { $0.autolock = true }))
        guard let epoch = try attempt(.getUnlockKey(GetUnlockKey()))?.version else { return }
        try attempt(.changeCluster(ChangeCluster { $0.seenUnlockEpoch = UInt32(epoch) }))
        try cluster.advanceSeconds(5)
        for node in cluster.nodes
        where StolenDisk(of: node.host).slots.contains(where: { $0.isOpener || $0.kind == .boot }) {
            throw cluster.failure("reveals: an opener works for \(node.host.name) under autolock")
        }
        try attempt(.changeCluster(ChangeCluster { $0.autolock = false }))
    }

    private func passHour() throws(Failure) {
        snapshots = []
        for node in cluster.nodes {
            if node.host.tpm != nil { node.host.tpm = [:] }
            node.host.files.disk.replace("\(SimulatedLife.state)/halves", with: nil)
        }
        try cluster.advanceSeconds(3610)
        try cutPower()
    }
}
