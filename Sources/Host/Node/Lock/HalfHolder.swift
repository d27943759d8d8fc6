import Logging
import Meanings
import Membership
import Model
import Platform
import Sealing
import SharedRules
import Transport

/// A node's work as a holder: it keeps a half of some managers' keys, and hands each to its manager.
///
/// It needs neither a leader nor this node's own keyring, so it runs while the node is locked, and two hosts that boot together
/// open each other.
final class HalfHolder {
    let file: HalvesFile
    let environment: any Environment
    let logger: Logger
    let overrides: [(manager: String, address: String)]
    /// The running node; `nil` while it is locked.
    weak var node: LocalNode?
    /// The managers that have stored their keys plainly, because this node leaves, and was their last opener.
    var unlockedManagers: Set<String> = []
    private(set) var isLeaving = false
    private var links: [NodeID: HolderLink] = [:]
    private var isStopped = false

    /// How long a node that leaves waits for its managers to do without it.
    private static let releaseLimit = Duration.seconds(5)

    init(
        in folder: String, overrides: [(manager: String, address: String)], _ environment: any Environment,
        _ logger: Logger
    ) {
        file = HalvesFile(in: folder, environment)
        self.overrides = overrides
        self.environment = environment
        self.logger = logger
        environment.time.atEndOfTurn { [weak self] in self?.followManagers() }
    }

    /// The managers that have asked for this node.
    private var inviters: [ManagerAddress] {
        guard let identity = node?.identity, !identity.removed, !isLeaving else { return [] }
        return identity.otherManagers.filter { $0.holders.contains(identity.nodeID) }
    }

    /// The manager to dial; `nil`: this node has nothing to do with it.
    func manager(_ id: NodeID) -> ManagerAddress? { (file.content.managers + inviters).first { $0.nodeID == id } }

    /// Brings the halves and the connections in line with the list of managers; called each second.
    func followManagers() {
        guard !isStopped else { return }
        // Only a leader's list may end a pair.
        if let node, node.hasSession, file.isIdle {
            let listed = node.identity.managers
            var followed = file.content
            followed.follow(listed)
            if followed != file.content { file.changeHalves({ $0.follow(listed) }, done: { _ in }) }
        }
        for id in links.keys.sorted() where manager(id) == nil { links.removeValue(forKey: id)?.stopDialling() }
        for manager in file.content.managers + inviters where links[manager.nodeID] == nil {
            links[manager.nodeID] = HolderLink(to: manager.nodeID, self)
        }
    }

    /// - Parameter done: called once nothing is being written: the folder may be discarded next.
    func stopHolding(_ done: @escaping () -> Void = {}) {
        isStopped = true
        for id in links.keys.sorted() { links.removeValue(forKey: id)?.stopDialling() }
        guard !file.isIdle else { return done() }
        environment.time.after(.milliseconds(10)) { [self] in stopHolding(done) }
    }
}

// MARK: - Leaving

extension HalfHolder {
    /// Asks the managers to do without this node, which is about to delete its halves.
    ///
    /// - Parameter done: gets a warning, or the refusal if a manager may be left locked. A refused node goes on holding.
    func releaseHalves(force: Bool, done: @escaping (Result<String, Failure>) -> Void) {
        // The other managers need not lose an opener for a request that fails anyway.
        let absent = dependents.filter { links[$0.nodeID]?.isConnected != true }
        guard force || absent.isEmpty else { return done(.failure(Self.refusal(for: absent))) }
        isLeaving = true
        for id in links.keys.sorted() { links[id]?.showHalf() }
        awaitRelease(until: environment.time.now + Self.releaseLimit, force: force, done)
    }

    /// The managers that may have no opener without this node. One that another manager holds for has, since a manager leaves
    /// only while there is a quorum.
    private var dependents: [ManagerAddress] {
        let others = node?.identity.otherManagers ?? []
        return file.content.managers.filter { held in
            guard let listed = others.first(where: { $0.nodeID == held.nodeID }) else { return node == nil }
            return !others.contains { listed.holders.contains($0.nodeID) }
        }
    }

    private func awaitRelease(until deadline: Moment, force: Bool, _ done: @escaping (Result<String, Failure>) -> Void)
    {
        let isAwaited = file.content.managers.contains { links[$0.nodeID]?.isConnected == true } || !file.isIdle
        guard !isAwaited || environment.time.now >= deadline else {
            environment.time.after(.milliseconds(10)) { [self] in awaitRelease(until: deadline, force: force, done) }
            return
        }
        let left = dependents
        guard force || left.isEmpty else {
            isLeaving = false
            return done(.failure(Self.refusal(for: left)))
        }
        let lines =
            exchange(&unlockedManagers, with: []).sorted().map(NodeLock.lossOfLastOpener)
            + left.map { "\($0.shownName) does not answer, and may need the recovery key when it starts" }
        done(.success(lines.joined(separator: "\n")))
    }

    private static func refusal(for managers: [ManagerAddress]) -> Failure {
        let names = Names.list(managers.map(\.shownName))
        return Failure(
            .conflict, "this node has not left, since it opens the locked disk of \(names), which does not answer",
            why: "without an opener, only the recovery key opens that disk",
            try: "again once \(names) runs; if it is lost, or you have the recovery key: conclave swarm leave --force")
    }
}
