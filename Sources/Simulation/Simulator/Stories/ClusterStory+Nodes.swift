import Bytes
import Client
import Cryptography
import Meanings
import Model
import Node
import Raft
import Storage
import Store
import Wire

/// A backup's file, and the key that opens it.
struct StoryBackup {
    var key: SecretBox
    var chunks: [Bytes] = []
}

// MARK: - Nodes that leave and return, and a cluster that is restored

extension ClusterStory {
    func changeLeader() throws(Failure) {
        guard let leader = cluster.managers.first(where: { $0.daemon?.leadership != nil }) else { return }
        leader.kill()
        try cluster.advanceSeconds(3)
        cluster.boot(leader)
    }

    /// Shuts a host down or cuts its power, and starts it again at once or after the others have given it up.
    func restart(_ node: SimulatedNode, while change: () -> Void) throws(Failure) {
        if world.pick([false, true]), node.isRunning {
            node.shutDownHost {}
            try cluster.advance(for: 120, until: { !node.host.isUp }, else: { "\(node.host.name) does not shut down" })
        } else {
            node.losePower()
        }
        change()
        try cluster.advanceSeconds(world.pick([1, 25]))
        cluster.boot(node)
    }

    /// The node leaves and is removed. Its host keeps its disks, and joins again.
    func removeNode(_ node: SimulatedNode) throws(Failure) {
        try keepQuorum(without: node)
        try restart(node) { node.loseDisk() }
        try removeRows(of: node)
        endTrouble = { [unowned self] () throws(Failure) in try joinAgain(node) }
    }

    /// One of two managers can't be spared, so the third joins first. Losing the quorum is the event `restore`.
    func keepQuorum(without node: SimulatedNode) throws(Failure) {
        guard desk.daemon?.store?.configuration.voters.count == 2, cluster.managers.contains(where: { $0 === node })
        else { return }
        for other in cluster.managers.dropFirst() { try joinAgain(other) }
    }

    private func removeRows(of node: SimulatedNode) throws(Failure) {
        // The others may be too few to change anything while one of them is cut off.
        world.cuts = []
        try require(.getStatus(GetStatus()))
        for row in desk.daemon?.store?.nodes(named: node.host.name) ?? [] {
            nodeRemoved(node)
            var delete = DeleteNode()
            delete.reference = row.id.description
            delete.force = true
            try require(.deleteNode(delete))
        }
    }

    /// Makes a host join, unless the cluster knows it as it is.
    func joinAgain(_ node: SimulatedNode) throws(Failure) {
        let id = node.daemon?.inspectedNode ?? .none
        if desk.daemon?.store?.node(id) != nil, try !staysDown(node) { return }
        if id != .none {
            world.cuts = []
            node.loseDisk()
            cluster.boot(node)
        }
        try removeRows(of: node)
        let isManager = cluster.managers.contains { $0 === node }
        try require(try cluster.joinRequest(as: isManager ? .manager : .worker), at: node)
        guard isManager else { return }
        try cluster.advance(
            for: 60,
            until: {
                guard let store = desk.daemon?.store, let row = store.nodes(named: node.host.name).first else {
                    return false
                }
                return store.configuration.voters.contains(row.member)
            },
            else: { "\(node.host.name) gets no vote" })
    }

    /// A worker with newer keys than a backup's can't connect, and must leave and join again, as the manual says.
    private func staysDown(_ node: SimulatedNode) throws(Failure) -> Bool {
        guard cluster.isRestored, world.cuts.isEmpty else { return false }
        for _ in 0..<40 where node.leaseEnd <= world.now { try cluster.advanceSeconds(1) }
        return node.leaseEnd <= world.now
    }

    // MARK: - Backups

    func takeBackup() throws(Failure) -> StoryBackup {
        try require(.getStatus(GetStatus()))
        var generator = SecureGenerator(insecureSeed: world.random.next())
        let key = AgreementKey(random: &generator)
        let recipient = BackupRecipient(key.publicKey)
        var backup = StoryBackup(key: unsafe key.secret.borrow { SecretBox(unsafe SecretBytes(copying: $0)) })
        try exchangeChunks(.createBackup(CreateBackup { $0.recipient = recipient }), sending: nil) {
            backup.chunks.append($0.copied())
        }
        return backup
    }

    /// Restores the backup on one manager. The other managers join again only after the next event.
    func restoreCluster(beforeRestoring: () -> Void) throws(Failure) {
        guard let backup else { return }
        for manager in cluster.managers {
            manager.loseDisk()
            manager.index = .zero
            cluster.boot(manager)
        }
        cluster.forgetHistory()
        // No person restores a backup before the leases of the lost managers have ended. Meanwhile all may be idle.
        world.plan(after: 20_000_000) {}
        try cluster.advanceSeconds(20)
        beforeRestoring()
        var restore = RestoreCluster()
        restore.key = backup.key
        restore.name = desk.host.name
        try exchangeChunks(.restoreCluster(restore), sending: backup.chunks) { _ in }
        endTrouble = { [unowned self] () throws(Failure) in
            for node in hosts.shuffled(using: &world.random) {
                try joinAgain(node)
                try cluster.advanceSeconds(world.pick([0, 10]))
            }
        }
    }

    /// Sends a request with the chunks of a backup, or receives them.
    private func exchangeChunks(_ operation: Operation, sending chunks: [Bytes]?, received: (Bytes) -> Void)
        throws(Failure)
    {
        guard let process = desk.clientProcess() else { return }
        let connection = ControlConnection(process, dialling: SimulatedNode.socket)
        defer { connection.closeConnection() }
        var messages: [Result<FramedMessage, Model.Failure>] = []
        let stream = connection.openStream { messages.append($0) }
        var request = Request()
        request.id = RequestID(random: &world.random)
        request.operation = operation
        connection.sendFrame(.request, stream: stream, flags: chunks == nil ? .end : [], request.encoded())
        if let chunks {
            for chunk in chunks { connection.sendFrame(.backupChunk, stream: stream, BackupChunk(chunk).encoded()) }
            connection.sendFrame(.backupChunk, stream: stream, flags: .end, Bytes())
        }
        while true {
            try cluster.advance(for: 60, until: { !messages.isEmpty }, else: { "a backup's stream stands still" })
            do throws(Model.Failure) {
                let message = try messages.removeFirst().get()
                guard message.type == .backupChunk else { return _ = try Reply(message) }
                received((try? BackupChunk.decode(message.body))?.data ?? Bytes())
                connection.returnCredit(message.body.count, of: stream)
            } catch {
                throw cluster.failure("a backup is refused: \(error.message) \(error.why)")
            }
        }
    }
}

extension ClusterSimulation {
    /// A restored cluster has terms, indexes and members that have nothing to do with those of the cluster before.
    fileprivate func forgetHistory() {
        leaders = [:]
        states = [:]
        disks = [:]
        isRestored = true
        committed = .zero
    }
}
