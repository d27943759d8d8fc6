import Bytes
import Cryptography
import Identity
import Meanings
import Membership
import MembershipSupport
import Model
import Sealing
import Store
import TestSupport
import Testing
import Wire

@testable import KeyManagement

/// A node that has joined: the keyring on its disk, and its side of renewal.
final class JoinedNode {
    let holder: KeyHolder
    private var renewal = Renewal(generator: SecureGenerator())
    /// The change of the keyring that is being written.
    private(set) var write: ((inout Keyring) -> Void)?
    private(set) var declined: [String] = []
    var time: Timestamp

    init(_ holder: KeyHolder, at time: Timestamp) { (self.holder, self.time) = (holder, time) }

    var id: NodeID { holder.identity.nodeID }
    var serial: Serial { holder.identity.certificateBody.serial }

    /// Returns the node's message to the leader, if it sends one.
    @discardableResult
    func step(_ event: Renewal.Event) -> Renew? {
        var sent: Renew?
        for effect in renewal.step(event, holder, at: time) {
            switch effect {
            case .store(let change): write = change
            case .send(let renew): sent = renew
            case .renewed: break
            case .declined(let why): declined.append(why)
            }
        }
        return sent
    }

    @discardableResult
    func finishWrite(error: String? = nil) -> Renew? {
        guard let change = write else { return nil }
        write = nil
        if error == nil { holder.change(change) }
        return step(.stored(error: error))
    }

    /// Takes an event, and finishes the write that it causes.
    @discardableResult
    func receive(_ event: Renewal.Event) -> Renew? { step(event) ?? finishWrite() }

    func crash(keepingWrite: Bool) {
        if keepingWrite, let write { holder.change(write) }
        (write, renewal) = (nil, Renewal(generator: SecureGenerator()))
    }
}

extension KeyHolder {
    func change(_ change: (inout Keyring) -> Void) {
        var changed = keyring
        change(&changed)
        install(changed)
    }
}

/// A leader with real keys that renews certificates and rotates keys. The test is the driver.
final class KeysBench {
    let door: EnrolmentBench
    /// The other managers that have confirmed the cluster's keys.
    var holders: Set<NodeID> = []
    private var renewals = Renewals(generator: SecureGenerator())
    private var keyRotator = KeyRotator(generator: SecureGenerator())

    init() throws { door = try EnrolmentBench() }

    var manager: TestManager { door.manager }
    var keys: ManagerKeys { door.keys }
    var cluster: Cluster { manager.store.cluster ?? Cluster() }
    var problems: [NodeID: String] { renewals.problems.mapValues(\.text) }

    func row(_ node: JoinedNode) -> Node { manager.store.node(node.id) ?? Node() }

    /// Joins a node with a link; a manager gets its vote at once.
    @discardableResult
    func join(_ role: Role = .worker) throws -> JoinedNode {
        let number = manager.store.allNodes.count + 1
        let joiner = try door.joiner(role, name: "n\(number)", address: "192.0.2.2:\(7000 + number)")
        let answer = door.join(joiner)
        try #require(answer.failure == nil)
        let (identity, keyring) = joiner.makeNode(from: answer, at: manager.wallClock)
        manager.links[identity.nodeID] = ChannelID(number)
        if role == .manager { manager.members.voters.append(identity.member) }
        return JoinedNode(try KeyHolder(identity: identity, keyring: keyring), at: manager.wallClock)
    }

    /// Forgets all that exists for one term.
    func beginTerm() {
        (renewals, keyRotator) = (Renewals(generator: SecureGenerator()), KeyRotator(generator: SecureGenerator()))
    }

    func setRole(_ role: Role, of node: JoinedNode) {
        var update = UpdateNode { ($0.id, $0.spec) = (node.id, NodeSpec { $0.role = role }) }
        if role == .worker { update.role = .worker }
        #expect(manager.commit(.updateNode(update)).outcome.failure == nil)
    }

    func change(_ fill: (inout ChangeCluster) -> Void) {
        #expect(manager.commit(.changeCluster(ChangeCluster(fill))).outcome.failure == nil)
    }
}

// MARK: - Renewal

extension KeysBench {
    @discardableResult
    func step(_ event: Renewals.Event) -> [Renewals.Effect] { renewals.step(event, keys: keys, manager) }

    @discardableResult
    func scan(after pause: Duration = .seconds(2)) -> [Renewals.Effect] {
        manager.advance(by: pause)
        return step(.tick)
    }

    /// Commits the proposals among `effects`, and returns what follows from them with the other effects.
    @discardableResult
    func commit(_ effects: [Renewals.Effect]) -> [Renewals.Effect] {
        effects.flatMap { effect in
            guard case .propose(let command) = effect else { return [effect] }
            return step(.concluded(command.id, manager.commit(.renewNode(command)).outcome.failure))
        }
    }

    @discardableResult
    func send(_ renew: Renew?, from node: JoinedNode) -> [Renewals.Effect] {
        renew.map { step(.asked($0, by: node.id, proven: nil)) } ?? []
    }

    /// Scans, and carries the conversation with one node to its end without a fault.
    func renew(_ node: JoinedNode, probeError: String? = nil) {
        var effects = scan()
        node.time = manager.wallClock
        while let effect = effects.popLast() {
            switch effect {
            case .ask(node.id, let due): effects += send(node.receive(.due(due)), from: node)
            case .answer(node.id, let renewed): effects += send(node.receive(.answered(renewed)), from: node)
            case .probe(let id, _): effects += step(.probed(id, error: probeError))
            case .propose: effects += commit([effect])
            case .ask, .answer, .warn, .handOver: break
            }
        }
    }

    /// The certificate on the node's disk, which its row must list (K2).
    @discardableResult
    func listedCertificate(of node: JoinedNode) throws -> CertifiedNode {
        let identity = node.holder.identity
        let certified = try Anchor(identity).checkChain(
            certificate: identity.certificate, issuer: identity.issuer, at: manager.wallClock)
        try certified.checkListed(against: row(node), handle: node.holder.keyring.ticket)
        let linkKey = try #require(keys.linkKey(identity.ticketEpoch))
        let ticketKey = linkKey.lend { LinkTicket(handle: node.holder.keyring.ticket, linkKey: $0).key }
        #expect(certified.key == node.holder.nodeKey.publicKey && ticketKey == node.holder.keyring.ticketKey)
        #expect(cluster.neededKeys.contains { $0.kind == .link && $0.epoch == identity.ticketEpoch })
        return certified
    }
}

extension [Renewals.Effect] {
    var asked: [NodeID] { compactMap { if case .ask(let node, _) = $0 { node } else { nil } } }
    var warned: [NodeID] { compactMap { if case .warn(let node, _) = $0 { node } else { nil } } }
    var answer: Renewed? { if case .answer(_, let renewed)? = first, count == 1 { renewed } else { nil } }
}

// MARK: - Keys

extension KeysBench {
    func stepKeyRotator(_ event: KeyRotator.Event) -> KeyRotator.Effect? {
        keyRotator.step(event, keys: keys, hasKeys: holders.contains, manager)
    }

    /// Carries out an effect of the key rotator, and returns its next one.
    func carryOut(_ effect: KeyRotator.Effect?) -> KeyRotator.Effect? {
        switch effect {
        case .propose(let command, let sealed)?:
            return stepKeyRotator(.concluded(isDone: manager.commit(command, sealed: sealed).outcome.failure == nil))
        case .store(let fresh)?:
            keys.holder.change { $0.addClusterKeys(fresh, lock: nil) }
            return stepKeyRotator(.concluded(isDone: true))
        case nil: return nil
        }
    }

    /// Lets the key rotator do all that it can in some ticks.
    func runKeyRotator(ticks: Int = 10) {
        for _ in 0..<ticks {
            manager.advance(by: .milliseconds(100))
            var effect = stepKeyRotator(.tick)
            while effect != nil { effect = carryOut(effect) }
        }
    }

    func rotate(_ kinds: KeyKind...) {
        change { $0.rotate = kinds }
        runKeyRotator()
    }
}
