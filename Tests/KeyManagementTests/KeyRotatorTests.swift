import Bytes
import Cryptography
import Identity
import Membership
import MembershipSupport
import Model
import Sealing
import Store
import TestSupport
import Testing
import Wire

@testable import KeyManagement

struct KeyRotatorTests {
    private let bench: KeysBench
    private var manager: TestManager { bench.manager }
    private let value = SecretBox(SecretBytes(copying: Bytes(utf8: "hunter2")))

    init() throws { bench = try KeysBench() }

    /// - Parameter boundTo: the secret that the envelope is sealed for, if that is another one.
    private func addSecret(_ number: UInt64, boundTo: UInt64? = nil) throws {
        let sealer = try #require(bench.keys.sealer(for: bench.cluster))
        let sealed = sealer.sealValue(value, SecretID(high: 9, low: boundTo ?? number), from: &bench.door.generator)
        let create = CreateSecret {
            ($0.id, $0.spec) = (SecretID(high: 9, low: number), SecretSpec { $0.name = "s\(number)" })
        }
        #expect(manager.commit(.createSecret(create), sealed: sealed).outcome.failure == nil)
    }

    /// Whether every value opens with only the keys that the store still names.
    private var isEveryValueReadable: Bool {
        let named = bench.keys.cluster?.keeping(bench.cluster.neededKeys) ?? ClusterKeyring()
        return manager.store.allSecrets.allSatisfy { secret in
            guard let envelope = try? ValueEnvelope.decode(secret.versions[0].sealed),
                let opened = try? envelope.open(secretID: secret.id, clusterID: bench.cluster.id, keys: named)
            else { return false }
            return value.lend { $0.equals(opened) }
        }
    }

    @Test func `a cluster with current keys needs no step`() {
        #expect(bench.stepKeyRotator(.tick) == nil)
    }

    @Test func `a new payload key takes over all values and tokens in batches, and the old one is retired`() throws {
        for number in 1...600 as ClosedRange<UInt64> { try addSecret(number) }
        let token = try bench.door.joiner(.worker).token
        bench.rotate(.payload)
        #expect(bench.cluster.payloadEpoch == 2 && bench.cluster.oldKeys.isEmpty && isEveryValueReadable)
        bench.keys.holder.change { $0.cluster = $0.cluster?.keeping(bench.cluster.neededKeys) }
        #expect(ManagerKeys(bench.keys.holder).joinToken(token.handle, in: bench.cluster)?.secret == token.secret)
    }

    @Test func `an envelope that can't be opened keeps its key, and holds up no other`() throws {
        try addSecret(1, boundTo: 7)
        try addSecret(2)
        bench.rotate(.payload)
        #expect(manager.store.allSecrets.map { ValueEnvelope.epoch(of: $0.versions[0].sealed) } == [1, 2])
        #expect(bench.cluster.oldKeys.map(\.kind) == [.payload])
    }

    @Test func `a key is not used before a majority has stored it, and waits a while for the rest`() throws {
        let others = [try bench.join(.manager), try bench.join(.manager)]
        bench.change { $0.rotate = [.payload] }
        bench.runKeyRotator(ticks: 100)
        #expect(bench.cluster.payloadEpoch == 1)
        bench.beginTerm()
        bench.holders = [others[0].id]
        bench.runKeyRotator(ticks: 49)
        #expect(bench.cluster.payloadEpoch == 1)
        bench.runKeyRotator(ticks: 2)
        #expect(bench.cluster.payloadEpoch == 2)
    }

    @Test func `learners do not count, and both halves of a joint configuration need their majority`() throws {
        let others = [try bench.join(.manager), try bench.join(.manager)]
        let members = others.map { bench.row($0).member }
        manager.members = Configuration(voters: [MemberID(1)])
        (manager.members.outgoing, manager.members.learners) = ([MemberID(1), members[0]], [members[1]])
        bench.holders = [others[1].id]
        bench.change { $0.rotate = [.link] }
        bench.runKeyRotator(ticks: 100)
        #expect(bench.cluster.linkEpoch == 1)
        bench.holders = [others[0].id]
        bench.runKeyRotator()
        #expect(bench.cluster.linkEpoch == 2)
    }

    @Test func `a leader that lacks the staged keys stages others under the next epoch`() {
        bench.change { $0.rotate = [.link] }
        #expect(bench.carryOut(bench.stepKeyRotator(.tick)) != nil && bench.cluster.keyState?.stagedEpoch == 2)
        bench.beginTerm()
        bench.runKeyRotator()
        #expect(bench.cluster.linkEpoch == 3 && bench.cluster.neededKeys.allSatisfy { $0.epoch != 2 })
    }

    @Test func `a refused step is taken again after a pause`() {
        bench.change { $0.rotate = [.link] }
        #expect(bench.stepKeyRotator(.tick) != nil && bench.stepKeyRotator(.tick) == nil)
        #expect(bench.stepKeyRotator(.concluded(isDone: false)) == nil && bench.stepKeyRotator(.tick) == nil)
        bench.runKeyRotator()
        #expect(bench.cluster.linkEpoch == 2)
    }

    @Test(arguments: 0..<8)
    func `a rotation survives a change of leader after any step`(steps: Int) throws {
        try addSecret(1)
        bench.change { $0.rotate = [.payload, .root] }
        var effect = bench.stepKeyRotator(.tick)
        for _ in 0..<steps { effect = bench.carryOut(effect) }
        #expect(isEveryValueReadable)
        bench.beginTerm()
        bench.runKeyRotator()
        let cluster = bench.cluster
        #expect(cluster.payloadEpoch > 1 && cluster.rootEpoch > 1 && cluster.oldKeys.isEmpty && isEveryValueReadable)
    }

    @Test func `a link key stays while an absent node's row names it`() throws {
        let node = try bench.join()
        bench.rotate(.link)
        bench.rotate(.link)
        #expect(bench.cluster.oldKeys.map(\.epoch) == [1])
        bench.renew(node)
        bench.renew(JoinedNode(bench.keys.holder, at: manager.wallClock))
        bench.runKeyRotator()
        #expect(bench.cluster.oldKeys.isEmpty)
    }

    @Test func `a new root is signed by the old one, and replaces all tokens`() throws {
        let late = try bench.door.joiner(.worker)
        bench.rotate(.root)
        #expect(bench.door.anchor.extended(by: bench.cluster.roots).newestRoot.key == bench.cluster.rootKey)
        #expect(bench.cluster.rootEpoch == 2 && bench.door.join(late).failure?.message == "the join token was rotated")
        #expect(try bench.listedCertificate(of: bench.join()).rootEpoch == 2)
    }

    @Test func `the unlock key that an operator saw works through any number of rotations`() throws {
        bench.change { $0.autolock = true }
        bench.runKeyRotator()
        let seen = try #require(bench.keys.unlockKey(2)).slotKey.publicKey.bytes
        #expect(bench.cluster.lock?.epoch == 2 && bench.cluster.lock?.previousKey.isEmpty == true)
        #expect(bench.cluster.lock?.unseen == true)
        bench.change { $0.seenUnlockEpoch = 2 }
        bench.rotate(.unlock)
        bench.rotate(.unlock)
        let late = bench.door.manager.commit(.changeCluster(ChangeCluster { $0.seenUnlockEpoch = 3 }))
        #expect(late.outcome.failure?.code == .conflict)
        #expect(bench.cluster.lock?.epoch == 4 && bench.cluster.lock?.previousKey == seen)
        bench.change { $0.seenUnlockEpoch = 4 }
        #expect(bench.cluster.lock?.previousKey.isEmpty == true)
    }

    @Test func `an old unlock key stays until every manager has confirmed the new one`() throws {
        bench.change { $0.autolock = true }
        bench.runKeyRotator()
        let others = [try bench.join(.manager), try bench.join(.manager)]
        (bench.holders, manager.links[others[1].id]) = ([others[0].id], nil)
        bench.rotate(.unlock)
        #expect(bench.cluster.oldKeys.map(\.kind) == [.unlock])
        bench.holders.insert(others[1].id)
        bench.runKeyRotator()
        #expect(bench.cluster.oldKeys.isEmpty)
    }

    @Test func `a manager that leaves during a rotation causes another one`() throws {
        let second = try bench.join(.manager)
        bench.rotate(.payload)
        #expect(bench.cluster.keyState?.stagedEpoch == 2)
        manager.members.voters = [MemberID(1)]
        bench.setRole(.worker, of: second)
        bench.runKeyRotator()
        #expect(bench.cluster.payloadEpoch == 3 && bench.cluster.linkEpoch == 3)
    }

    @Test func `the digest of a request outlives the first payload key`() {
        let request = Request { $0.operation = .listNodes(ListObjects()) }
        let before = bench.keys.digest(of: request)
        bench.rotate(.payload)
        bench.keys.holder.change { $0.cluster = $0.cluster?.keeping(bench.cluster.neededKeys) }
        #expect(!before.isEmpty && ManagerKeys(bench.keys.holder).digest(of: request) == before)
    }
}
