import Bytes
import Meanings
import Membership
import MembershipSupport
import Model
import Queries
import Raft
import Store
import TestSupport
import Testing
import Wire

struct ReconcilerTests {
    /// A state that needs exactly one correction.
    enum Difference: CaseIterable {
        case noCluster, nodeCame, nodeWent, ownAddress, missingMember, strayMember, readyLearner, replacedRow

        func arrange() -> (ReconcilerBench, Reconciler.Correction) {
            let bench = ReconcilerBench(self == .noCluster ? nil : .founder)
            let manager = bench.manager
            switch self {
            case .noCluster:
                manager.identity.founder = true
                return (bench, .bootstrap)
            case .nodeCame:
                let worker = manager.addNode(2)
                manager.presences[worker.id] = .present
                return (bench, .statuses([worker.id]))
            case .nodeWent:
                let worker = bench.markReady(manager.addNode(2))
                manager.presences[worker.id] = .absent
                return (bench, .statuses([worker.id]))
            case .ownAddress:
                manager.identity.address = "192.0.2.1:7377"
                return (bench, .ownAddress)
            case .missingMember: return (bench, .members(.addLearner(manager.addNode(2, .manager).member)))
            case .strayMember:
                manager.members.learners = [MemberID(7)]
                return (bench, .members(.remove(MemberID(7))))
            case .readyLearner:
                let learner = bench.addLearner(2, isApproved: true)
                manager.caughtUp = [learner.member]
                return (bench, .members(.makeVoter(learner.member)))
            case .replacedRow:
                let old = manager.addNode(2, .manager)
                bench.addSuccessor(3, of: old)
                return (bench, .replacedRow(old.id, address: old.address))
            }
        }
    }

    @Test(arguments: Difference.allCases)
    func `a correction that was granted is not asked for again`(difference: Difference) {
        let (bench, correction) = difference.arrange()
        let effects = bench.tick()
        #expect(effects.corrections == [correction])
        #expect(bench.grant(effects).corrections.isEmpty)
        #expect(bench.tick(after: .seconds(60)).corrections.isEmpty)
    }

    @Test(arguments: Difference.allCases)
    func `a correction is not asked for again while it is under way`(difference: Difference) {
        let (bench, correction) = difference.arrange()
        #expect(bench.tick().corrections == [correction])
        #expect(bench.tick(after: .seconds(60)).corrections.isEmpty)
    }

    @Test(arguments: Difference.allCases)
    func `a correction is asked for again after each refusal`(difference: Difference) {
        let (bench, correction) = difference.arrange()
        for _ in 0..<3 {
            let effects = bench.tick(after: .milliseconds(500))
            #expect(effects.corrections == [correction])
            #expect(bench.refuse(effects).corrections.isEmpty)
        }
    }

    @Test(arguments: [Difference.noCluster, .nodeCame, .nodeWent])
    func `a refused status or first command waits half a second`(difference: Difference) {
        let (bench, correction) = difference.arrange()
        bench.refuse(bench.tick())
        #expect(bench.tick(after: .milliseconds(499)).isEmpty)
        #expect(bench.tick(after: .milliseconds(1)).corrections == [correction])
    }

    @Test func `only the founder proposes the first command`() {
        #expect(ReconcilerBench(nil).tick().isEmpty)
    }
}

struct ReconcilerStatusTests {
    private let bench = ReconcilerBench()
    private var manager: TestManager { bench.manager }

    @Test func `a node with a session becomes ready, with its address and description`() {
        let worker = manager.addNode(2)
        let description = NodeDescription { $0.os = "linux" }
        manager.presences[worker.id] = .registered(address: "198.51.100.2", description)
        let effects = bench.tick()
        #expect(effects.count == 1)
        bench.grant(effects)
        let status = bench.status(of: worker)
        #expect(status?.state == .ready && status?.address == "198.51.100.2" && status?.since == manager.wallClock)
        #expect(manager.store.node(worker.id)?.description == description)
    }

    @Test func `a ready node is corrected only when its address or description changes`() {
        let worker = bench.markReady(manager.addNode(2))
        manager.presences[worker.id] = .present
        #expect(bench.tick().isEmpty)
        for description in [nil, NodeDescription { $0.os = "linux" }] {
            manager.presences[worker.id] = .registered(address: "198.51.100.2", description)
            let effects = bench.tick()
            #expect(effects.corrections == [.statuses([worker.id])])
            bench.grant(effects)
        }
    }

    @Test func `a node that is awaited, or never had a session, is not marked down`() {
        manager.presences[bench.markReady(manager.addNode(2)).id] = .awaited
        manager.presences[manager.addNode(3).id] = .absent
        #expect(bench.tick().isEmpty)
    }

    @Test func `an absent node is fenced before it is marked down, and unfenced afterwards`() {
        let (gone, new) = (bench.markReady(manager.addNode(2)), manager.addNode(3))
        manager.presences = [gone.id: .absent, new.id: .present]
        let effects = bench.tick()
        #expect(effects.first == .fence([gone.id]) && effects.corrections == [.statuses([gone.id, new.id])])
        #expect(bench.grant(effects) == [.unfence([gone.id, new.id])])
        #expect(bench.status(of: gone)?.state == .down)
    }

    @Test func `a refusal unfences a node, which stays ready if it comes back`() {
        let worker = bench.markReady(manager.addNode(2))
        manager.presences[worker.id] = .absent
        #expect(bench.refuse(bench.tick()) == [.unfence([worker.id])])
        manager.presences[worker.id] = .present
        #expect(bench.tick(after: .seconds(1)).isEmpty)
    }

    @Test func `a hint corrects the nodes that it names without waiting for a tick`() {
        let (named, other) = (manager.addNode(2), manager.addNode(3))
        manager.presences = [named.id: .present, other.id: .present]
        let removed = NodeID(high: 9, low: 9)
        #expect(bench.step(.presenceChanged([named.id, removed])).corrections == [.statuses([named.id])])
        #expect(bench.tick().corrections == [.statuses([other.id])])
    }

    @Test func `a session that ends while its start is being committed is corrected right after that`() {
        let worker = manager.addNode(2)
        manager.presences[worker.id] = .present
        let ready = bench.tick()
        manager.presences[worker.id] = .absent
        #expect(bench.step(.presenceChanged([worker.id])).isEmpty)
        let down = bench.grant(ready)
        #expect(Array(down.prefix(2)) == [.unfence([worker.id]), .fence([worker.id])])
        bench.grant(down)
        #expect(bench.status(of: worker)?.state == .down)
    }

    @Test func `the statuses of hundreds of nodes are split over several commands`() {
        let description = NodeDescription { $0.version = String(repeating: "x", count: 2000) }
        let nodes = (1..<ReplicatedStore.nodesPerTick).map { NodeID(high: 2, low: UInt64($0)) }
        for (number, id) in nodes.enumerated() {
            let key = Bytes([UInt8(number / 256), UInt8(number % 256)] + [UInt8](repeating: 1, count: 30))
            manager.commit(.addNode(AddNode { $0.node = Node { ($0.id, $0.role, $0.key) = (id, .worker, key) } }))
            manager.presences[id] = .registered(address: "192.0.2.9", description)
        }
        let effects = bench.tick()
        #expect(effects.count > 2)
        var observed: [NodeID] = []
        for case .propose(.observeNodes(let command), let correction) in effects {
            #expect(command.encodedSize <= 512 * 1024)
            #expect(correction == .statuses(command.nodes.map(\.id)))
            observed += command.nodes.map(\.id)
        }
        #expect(observed == nodes)
        // Only the refused command is repeated.
        bench.grant(Array(effects.dropLast()))
        bench.refuse(Array(effects.suffix(1)))
        #expect(bench.tick(after: .seconds(1)).corrections == Array(effects.corrections.suffix(1)))
    }
}

struct ReconcilerMemberTests {
    private let bench = ReconcilerBench()
    private var manager: TestManager { bench.manager }

    @Test func `members change one at a time, and a worker never becomes one`() {
        manager.addNode(2)
        for row in [manager.addNode(3, .manager), manager.addNode(4, .manager)] {
            let effects = bench.tick()
            #expect(effects == [.changeMembers(.addLearner(row.member))])
            #expect(bench.tick().isEmpty)
            bench.grant(effects)
        }
        #expect(bench.tick().isEmpty)
    }

    @Test func `the leader's row gets the address that the leader was started with`() {
        manager.identity.address = "192.0.2.1:7377"
        bench.grant(bench.tick())
        #expect(manager.store.node(manager.identity.nodeID)?.address == "192.0.2.1:7377")
    }

    @Test func `a learner votes only when it is both approved and caught up`() {
        let (unapproved, behind) = (bench.addLearner(2), bench.addLearner(3, isApproved: true))
        manager.caughtUp = [unapproved.member]
        #expect(bench.tick().isEmpty)
        manager.caughtUp.insert(behind.member)
        #expect(bench.tick() == [.changeMembers(.makeVoter(behind.member))])
    }

    @Test(arguments: [false, true])
    func `a learner that is gone does not keep another from becoming a voter`(isApproved: Bool) {
        let (gone, next) = (bench.addLearner(2, isApproved: isApproved), bench.addLearner(3, isApproved: true))
        manager.caughtUp = [next.member]
        bench.grant(bench.tick())
        #expect(manager.members == Configuration(voters: [MemberID(1), next.member], learners: [gone.member]))
    }

    @Test func `a replaced manager loses its membership first and then its row`() {
        let old = bench.addLearner(2)
        let new = bench.addSuccessor(3, of: old)
        bench.grant(bench.tick())
        #expect(manager.members.learners == [new.member] && manager.store.node(old.id) != nil)
        bench.grant(bench.tick())
        #expect(manager.store.node(old.id) == nil && manager.store.node(new.id) != nil)
    }

    @Test func `a replaced manager keeps its row until its lease is over`() {
        let old = bench.markReady(manager.addNode(2, .manager))
        bench.addSuccessor(3, of: old)
        #expect(bench.tick().corrections.isEmpty)
        manager.presences[old.id] = .absent
        bench.grant(bench.tick())
        #expect(bench.tick().corrections == [.replacedRow(old.id, address: old.address)])
    }

    @Test func `a manager is replaced only when it has no link and a newer one at its address has`() {
        let old = bench.addLearner(2)
        let new = bench.addSuccessor(3, of: old)
        let harmless: [[NodeID: ChannelID]] = [[:], [old.id: 2], [old.id: 2, new.id: 3]]
        for links in harmless {
            manager.links = links
            #expect(bench.tick().corrections.isEmpty)
        }
        manager.links = [new.id: 3]
        #expect(bench.tick().corrections == [.members(.remove(old.member))])
    }

    @Test func `a released member is added again only if its row still lists it after ten seconds`() {
        let leaver = bench.addLearner(2)
        #expect(bench.step(.releasing(leaver.member)).isEmpty)
        manager.members.learners = []
        #expect(bench.tick(after: .milliseconds(9999)).isEmpty)
        #expect(bench.tick(after: .milliseconds(1)) == [.changeMembers(.addLearner(leaver.member))])
    }

    @Test func `a released member does not keep another from being added`() {
        let (leaver, joiner) = (manager.addNode(2, .manager), manager.addNode(3, .manager))
        bench.step(.releasing(leaver.member))
        #expect(bench.tick() == [.changeMembers(.addLearner(joiner.member))])
    }
}

struct ReconcilerKeyTests {
    private let bench = ReconcilerBench()
    private var manager: TestManager { bench.manager }

    private func linkedLearner(isApproved: Bool = false) -> NodeID {
        let node = bench.addLearner(2, isApproved: isApproved).id
        manager.links[node] = 20
        return node
    }

    @Test func `the keys are sent once a second until they are confirmed`() {
        let node = linkedLearner(isApproved: true)
        #expect(bench.tick() == [.sendKeys(to: node)])
        #expect(bench.tick(after: .milliseconds(999)).isEmpty)
        #expect(bench.tick(after: .milliseconds(1)) == [.sendKeys(to: node)])
        #expect(bench.step(.keysStored(node, commitment: bench.commitment)).isEmpty)
        #expect(bench.tick(after: .seconds(60)).isEmpty)
    }

    @Test func `the keys are sent again on a new link`() {
        let node = linkedLearner(isApproved: true)
        bench.step(.keysStored(node, commitment: bench.commitment))
        manager.links[node] = nil
        #expect(bench.tick().isEmpty)
        manager.links[node] = 21
        #expect(bench.tick() == [.sendKeys(to: node)])
    }

    @Test func `no keys go to a worker, or to a new manager that consensus does not count yet`() {
        let (worker, joiner) = (manager.addNode(2), manager.addNode(3, .manager))
        manager.links = [worker.id: 20, joiner.id: 30]
        let effects = bench.tick()
        #expect(effects == [.changeMembers(.addLearner(joiner.member))])
        bench.grant(effects)
        #expect(bench.tick() == [.sendKeys(to: joiner.id)])
    }

    @Test func `a learner that confirms the keys is approved once`() {
        let node = linkedLearner()
        let effects = bench.step(.keysStored(node, commitment: bench.commitment))
        #expect(effects.corrections == [.approval(node)])
        #expect(bench.step(.keysStored(node, commitment: bench.commitment)).isEmpty)
        #expect(bench.tick(after: .seconds(60)).isEmpty)
        bench.grant(effects)
        #expect(manager.store.node(node)?.memberState == .voter)
        #expect(bench.tick().isEmpty)
    }

    @Test func `after a refused approval the keys are sent again, and the approval is asked for again`() {
        let node = linkedLearner()
        bench.refuse(bench.step(.keysStored(node, commitment: bench.commitment)))
        #expect(bench.tick() == [.sendKeys(to: node)])
        #expect(bench.step(.keysStored(node, commitment: bench.commitment)).corrections == [.approval(node)])
    }

    @Test func `a learner that confirms other keys stays a learner, and is sent the cluster's`() {
        let node = linkedLearner()
        bench.grant(bench.step(.keysStored(node, commitment: Bytes([UInt8](repeating: 9, count: 32)))))
        #expect(manager.store.node(node)?.memberState == .learner)
        #expect(bench.tick() == [.sendKeys(to: node)])
    }

    @Test func `a confirmation from a worker or an unknown node approves nobody`() {
        for node in [manager.addNode(2).id, NodeID(high: 9, low: 9)] {
            #expect(bench.step(.keysStored(node, commitment: bench.commitment)).isEmpty)
        }
    }
}

/// A node's row follows the address that the node names on its link.
struct ReconcilerAddressTests {
    private let bench = ReconcilerBench()
    private var manager: TestManager { bench.manager }

    @Test func `a new address is proposed once, and again after a refusal's pause`() {
        let row = manager.addNode(2)
        manager.claimedAddresses[row.id] = row.address
        #expect(bench.tick().isEmpty)
        manager.claimedAddresses[row.id] = "192.0.2.99:7377"
        let effects = bench.tick()
        #expect(effects.corrections == [.address(row.id)] && bench.tick().isEmpty)
        bench.refuse(effects)
        #expect(bench.tick().isEmpty)
        bench.grant(bench.tick(after: .seconds(1)))
        #expect(manager.store.node(row.id)?.address == "192.0.2.99:7377" && bench.tick().isEmpty)
    }

    @Test func `many moved nodes are corrected a few at a time`() {
        for number in 2...41 as ClosedRange<UInt8> { manager.claimedAddresses[manager.addNode(number).id] = "new:1" }
        let first = bench.tick()
        #expect(first.count == 32 && bench.tick().isEmpty)
        bench.grant(first)
        #expect(bench.tick().count == 8)
    }

    @Test func `a manager that moves to an absent manager's address does not replace it`() {
        let (absent, moving) = (bench.addLearner(2), bench.addLearner(3))
        (manager.links[moving.id], manager.claimedAddresses[moving.id]) = (3, absent.address)
        bench.grant(bench.tick())
        #expect(manager.store.node(moving.id)?.address == absent.address && bench.tick().corrections.isEmpty)
    }
}

struct LevelTests {
    @Test func `the level rises once every manager is linked and offers it`() {
        let bench = ReconcilerBench(.formerFounder)
        let (manager, other) = (bench.manager, bench.manager.addNode(2, .manager))
        func isRaised() -> Bool { bench.tick().corrections.contains(.level) }
        #expect(!isRaised())
        (manager.links[other.id], manager.levels[other.id]) = (7, FeatureLevel.lowest)
        #expect(!isRaised())
        (manager.levels[other.id], manager.levels[manager.addNode(3).id]) = (
            FeatureLevel.own + 1, FeatureLevel.lowest
        )
        bench.grant(bench.tick())
        #expect(manager.store.level == FeatureLevel.own && !isRaised())
    }

    @Test func `a node of the version before joins an upgraded cluster only as a worker, and an older one not at all`()
        throws
    {
        let bench = try EnrolmentBench()
        func failure(_ role: Role, level: UInt32 = FeatureLevel.previous) throws -> Failure? {
            bench.finish(bench.arrive(try bench.joiner(role)) { $0.level = level }).failure
        }
        for role in [Role.manager, .worker] {
            let refusal = try failure(role, level: FeatureLevel.previous - 1)
            #expect(refusal?.message.hasSuffix("is refused until its conclaved is upgraded") == true)
        }
        #expect(try failure(.manager)?.advice == "upgrade this node first")
        #expect(try failure(.worker) == nil)
    }
}
