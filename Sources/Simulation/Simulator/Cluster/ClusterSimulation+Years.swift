import Cryptography
import Identity
import Meanings
import Model
import Node
import NodeAgent
import Raft
import Sealing
import Store
import Wire

/// One episode in a cluster's life.
private enum Episode: CaseIterable {
    /// Weeks pass with every node present.
    case aging
    /// A node is off for 8, 31 or 400 days.
    case absence
    /// All hosts are off for a year.
    case blackout
    /// One host's clock is set wrong, and right again.
    case wrongClock
    /// A worker is promoted, and a manager is demoted.
    case exchange
    /// All hosts get new addresses at once.
    case move
    /// A manager leaves, and joins again elsewhere.
    case replacement
}

// MARK: - A cluster that grows old

extension ClusterSimulation {
    /// Walks a cluster through episodes that add up to years, under faults and load, while a keeper rotates its keys.
    ///
    /// Days pass as jumps of the wall clocks. In the end every node must hold a valid certificate, every manager exactly
    /// the keys that the store names, and every task the newest values.
    package func liveForYears(episodes: Int) throws(Failure) {
        thinking = max(thinking, 1_000_000)
        try startCluster("--years --seed \(seed) --episodes \(episodes)")
        for one in operators { one.isEnding = true }
        let keeper = SimulatedKeeper(self)
        keeper.planChange()
        keeper.planUnlocking()
        for _ in 0..<episodes {
            let episode = world.pick(Episode.allCases)
            noteInStory("episode: \(episode)")
            planFault()
            try play(episode)
            heal()
            try awaitAllNodes()
        }
        keeper.isEnding = true
        // Users drain only workers, so that tasks always have a node; but a drained worker may have been promoted.
        for row in newestStore?.memberRows ?? [] where row.spec?.availability == .drain {
            let change = ChangeNode {
                $0.reference = row.name
                $0.availability = .active
            }
            sendRequest(.changeNode(change), to: managers[0]) { _ in }
        }
        try settle()
        try awaitSettledKeys()
        try settle()
    }

    private func play(_ episode: Episode) throws(Failure) {
        switch episode {
        case .aging: try passDays(1 + world.below(30))
        case .absence:
            let node = world.pick(nodes)
            noteInStory("\(node.host.name) is away")
            switchOff(node)
            try passDays(world.pick([8, 31, 400]))
        case .blackout:
            try advanceSeconds(world.below(3))
            for node in nodes { switchOff(node) }
            try passDays(365)
        case .wrongClock:
            let host = world.pick(nodes).host
            let error = Int64(world.pick([7200, 9 * 86_400, 400 * 86_400])) * world.pick([-1, 1])
            noteInStory("the clock of \(host.name) is set wrong by \(error) s")
            host.wallShift += error
            try advanceSeconds(2 + world.below(8))
            host.wallShift -= error
        case .exchange: try exchangeRoles()
        case .move:
            for node in nodes {
                switchOff(node)
                node.host.move()
            }
            // Under every name, since a worker may have missed a change of roles.
            let peers =
                managers.count == 1
                ? nodes.map { ($0.host.name, managers[0].address) } : managers.map { ($0.host.name, $0.address) }
            for node in nodes { node.peers = peers }
        case .replacement:
            guard let one = operators.first else { return }
            heal()
            let node = world.pick(managers)
            try advance(for: 60, until: { one.replace(node) }, else: { "\(node.host.name) is not a manager" })
            try advance(for: 120, until: { one.isIdle }, else: { "\(node.host.name) is not replaced" })
        }
    }

    /// Keeps a host off until the faults are healed.
    private func switchOff(_ node: SimulatedNode) {
        node.losePower()
        node.isRestartPlanned = false
    }

    private func passDays(_ days: UInt64) throws(Failure) {
        let jumps = 2 + world.below(4)
        for _ in 0..<jumps {
            for node in nodes { node.host.wallShift += Int64(days * 86_400 / jumps) }
            try advanceSeconds(1 + world.below(2))
        }
        passedDays += Int(days)
    }

    /// Asks for both changes during the faults, and again afterwards until they are made.
    private func exchangeRoles() throws(Failure) {
        let up = Int(world.below(UInt64(workers.count)))
        let down = Int(world.below(UInt64(managers.count)))
        let promoted = workers[up]
        let demoted = managers[down]
        noteInStory("\(promoted.host.name) is to replace \(demoted.host.name) as a manager")
        func ask() {
            let isPromoted = newestStore?.nodes(named: promoted.host.name).first?.memberState == .voter
            let change = ChangeNode {
                $0.reference = isPromoted ? demoted.host.name : promoted.host.name
                $0.role = isPromoted ? .worker : .manager
            }
            sendRequest(.changeNode(change), to: world.pick(managers + [promoted])) { _ in }
        }
        for _ in 0..<4 {
            ask()
            try advanceSeconds(1)
        }
        heal()
        for _ in 0..<60 where demoted.keys?.identity.member != MemberID.none {
            ask()
            try advanceSeconds(1)
        }
        workers[up] = demoted
        managers[down] = promoted
        // A worker that was cut off, or whose disk was full, knows only the former manager, and must be told.
        guard managers.count == 1 else { return }
        for node in workers {
            node.peers = nodes.map { ($0.host.name, promoted.address) }
            let known = node.daemon?.inspectedKeys?.identity.managers ?? []
            guard !known.contains(where: { $0.address == promoted.address }) else {
                continue
            }
            node.kill()
            boot(node)
        }
    }

    private func awaitCondition(within seconds: UInt64, else complaint: () -> String, _ holds: () -> Bool)
        throws(Failure)
    {
        var nextLook: UInt64 = 0
        try advance(
            for: seconds,
            until: {
                guard world.now >= nextLook else { return false }
                nextLook = world.now + 200_000
                return holds()
            }, else: complaint)
    }

    /// Waits until every node has a session and its role again. Nobody helps but the keeper, who unlocks.
    private func awaitAllNodes() throws(Failure) {
        var missing: [String] = []
        try awaitCondition(within: 90, else: { "these nodes do not come back: \(missing)" }) {
            let voters = managers.first { $0.daemon?.leadership != nil }?.daemon?.consensus?.configuration.voters ?? []
            missing = nodes.filter { node in
                let isVoter = node.daemon?.consensus.map { voters.contains($0.id) }
                return node.daemon?.agent?.isActive != true
                    || isVoter != (managers.contains { $0 === node } ? true : nil)
            }.map(\.host.name)
            return missing.isEmpty
        }
    }
}

// MARK: - Checks

extension ClusterSimulation {
    var newestStore: ReplicatedStore? { nodes.compactMap { $0.daemon?.store }.max { $0.index < $1.index } }

    /// Checks K2 and K3 against a store that has applied all that is committed.
    func checkKeys(_ store: ReplicatedStore) {
        guard let cluster = store.cluster else { return }
        let holders = nodes.compactMap(\.keys)
        for holder in holders {
            // A node's key changes with each certificate, and is cheaper to read.
            guard let row = store.node(holder.keyring.nodeID), case let key = holder.nodeKey.publicKey.bytes,
                key != row.key, key != row.previous?.key
            else { continue }
            recordViolation("K2: the table at \(store.index) does not know the key of \(row.name)")
        }
        for key in cluster.neededKeys where !usedKeys.contains(key) {
            usedKeys.append(key)
            // A manager that has lost its disk, or left, since it confirmed the key is given the benefit of the doubt.
            let voters = store.configuration.voters
            let lacking = holders.count {
                voters.contains($0.identity.member) && $0.keyring.cluster?.holds([key]) != true
            }
            if lacking * 2 >= voters.count {
                recordViolation("K3: too few voters have stored \(key.kind.word) key \(key.epoch)")
            }
        }
    }

    /// Waits until every rotation has ended, and no old key is left on any node.
    func awaitSettledKeys() throws(Failure) {
        var what: String? = ""
        // A snapshot that a full disk refused is tried again after a pause, and several rotations may follow.
        try awaitCondition(within: 300, else: { "the keys do not settle: \(what ?? "")" }) {
            what = unsettledKeys()
            return what == nil
        }
    }

    /// How certificates and keyrings differ from what the store asks for; `nil` if they do not.
    private func unsettledKeys() -> String? {
        guard let store = newestStore, let cluster = store.cluster, let state = cluster.keyState else {
            return "no leader"
        }
        guard state.wanted.isEmpty, state.stagedEpoch == 0, cluster.oldKeys.isEmpty else {
            return "keys are rotating: \(state.wanted.map(\.word)), \(cluster.oldKeys.map(\.kind.word))"
        }
        for node in nodes {
            let name = node.host.name
            guard let holder = node.daemon?.inspectedKeys, let row = store.node(holder.identity.nodeID) else {
                return "\(name) is not running"
            }
            let keyring = holder.keyring
            let body = holder.identity.certificateBody
            guard row.previous == nil, row.serial == body.serial, body.notAfter > node.host.wallClock.seconds,
                row.credential.rootEpoch == cluster.rootEpoch, row.address == node.address
            else { return "\(name) has an outdated certificate or address" }
            let isManager = row.role == .manager
            guard
                Set(keyring.cluster?.names.map(\.commitment) ?? [])
                    == Set(isManager ? state.keys.map(\.commitment) : [])
            else { return "\(name) holds other keys than it should" }
            guard !isManager || keyring.logKeys.count == 1 && keyring.purged >= state.purge else {
                return "\(name) has not purged its disk"
            }
            let isLocked = isManager && cluster.epochInUse(.unlock) != 0 && cluster.lock?.unseen == false
            guard node.host.files.peek("\(SimulatedLife.state)/unlock").isEmpty == isLocked else {
                return "\(name) is \(isLocked ? "not " : "")locked"
            }
            let log = (try? node.host.files.list("\(SimulatedLife.state)/log")) ?? []
            guard log.isEmpty != isManager else { return "\(name) has the log of another role" }
        }
        return nil
    }
}
