import Bytes
import Meanings
import Membership
import Model
import Queries
import Raft
import Store
import TestSupport
import Testing
import Wire

/// A cluster whose sessions and links come and go, whose log refuses corrections, and whose keys get lost.
private final class FailingCluster {
    let bench = ReconcilerBench()
    /// Three managers that join, and one that the last of them replaces.
    let joiners: [Node]
    let replaced: Node
    let workers: [Node]
    private(set) var fenced: Set<NodeID> = []
    /// Corrections and keys that are under way.
    private(set) var pending: [Reconciler.Effect] = []
    private var generator: SplitMix
    private var lastChannel: ChannelID = 100
    private var manager: TestManager { bench.manager }

    init(seed: UInt64) {
        generator = SplitMix(seed: seed)
        let manager = bench.manager
        let early = [manager.addNode(2, .manager), manager.addNode(3, .manager)]
        replaced = manager.addNode(4, .manager)
        joiners = early + [bench.addSuccessor(5, of: replaced)]
        workers = (6...12).map { manager.addNode($0) }
    }

    func runWithFaults(steps: Int) {
        for _ in 0..<steps {
            switch Int.random(in: 0..<10, using: &generator) {
            case 0...2: changeSession()
            case 3: changeLink()
            case 4...6: concludeOne(succeeds: Bool.random(using: &generator))
            default: take(bench.tick())
            }
        }
    }

    func runWithoutFaults(ticks: Int) {
        manager.presences[replaced.id] = .absent
        manager.caughtUp = Set(joiners.map(\.member))
        for row in joiners where manager.links[row.id] == nil { openLink(to: row) }
        for _ in 0..<ticks {
            take(bench.tick())
            for _ in pending.indices { concludeOne(succeeds: true) }
        }
    }

    private func changeSession() {
        // The dispatcher lets no fenced node register.
        guard let node = (joiners + workers + [replaced]).randomElement(using: &generator)?.id, !fenced.contains(node)
        else { return }
        let variant = Int.random(in: 0..<4, using: &generator)
        let description = NodeDescription { $0.version = "\(variant)" }
        manager.presences[node] = variant < 2 ? .absent : .registered(address: "198.51.100.\(variant)", description)
        if Bool.random(using: &generator) { take(bench.step(.presenceChanged([node]))) }
    }

    private func changeLink() {
        guard let row = joiners.randomElement(using: &generator) else { return }
        if Bool.random(using: &generator) {
            openLink(to: row)
            manager.caughtUp.insert(row.member)
        } else {
            manager.links[row.id] = nil
            manager.caughtUp.remove(row.member)
        }
    }

    private func openLink(to row: Node) {
        lastChannel += 1
        manager.links[row.id] = lastChannel
    }

    private func concludeOne(succeeds: Bool) {
        guard let index = pending.indices.randomElement(using: &generator) else { return }
        let effect = pending.remove(at: index)
        guard case .sendKeys(let node) = effect else {
            return take(succeeds ? bench.grant([effect]) : bench.refuse([effect]))
        }
        if succeeds, manager.links[node] != nil { take(bench.step(.keysStored(node, commitment: bench.commitment))) }
    }

    private func take(_ effects: [Reconciler.Effect]) {
        for effect in effects {
            switch effect {
            case .fence(let nodes):
                #expect(nodes.allSatisfy { manager.presence(of: $0) == .absent }, "D2: a fenced node holds a lease")
                fenced.formUnion(nodes)
            case .unfence(let nodes): fenced.subtract(nodes)
            case .bootstrap, .propose, .changeMembers, .sendKeys: pending.append(effect)
            }
            if case .changeMembers(.makeVoter(let member)) = effect {
                #expect(manager.store.node(of: member)?.memberState == .voter, "a learner votes without the keys")
            }
        }
        checkPending()
    }

    private func checkPending() {
        var (observed, memberChanges) = ([NodeObservation](), 0)
        for case .propose(.observeNodes(let command), _) in pending { observed += command.nodes }
        for correction in pending.corrections {
            switch correction {
            case .members, .ownAddress, .address, .replacedRow: memberChanges += 1
            case .bootstrap, .statuses, .approval, .level: break
            }
        }
        #expect(memberChanges <= 1)
        #expect(Set(observed.map(\.id)).count == observed.count, "a node has two statuses under way")
        let falling = Set(observed.filter { $0.status?.state == .down }.map(\.id))
        #expect(fenced == falling, "D2: exactly the nodes that are being marked down are fenced")
    }
}

@Test(arguments: Effort.seeds(UInt64(1)...20))
func `when the faults end, the state converges and a tick asks for nothing`(seed: UInt64) {
    let cluster = FailingCluster(seed: seed)
    cluster.runWithFaults(steps: 600)
    cluster.runWithoutFaults(ticks: 60)
    let manager = cluster.bench.manager
    #expect(cluster.pending.isEmpty && cluster.fenced.isEmpty)
    #expect(cluster.bench.tick(after: .seconds(60)).isEmpty)
    #expect(manager.members == Configuration(voters: [MemberID(1)] + cluster.joiners.map(\.member)))
    #expect(manager.store.node(cluster.replaced.id) == nil)
    for node in cluster.joiners + cluster.workers {
        let row = manager.store.node(node.id)
        if case .registered(let address, let description, _) = manager.presence(of: node.id) {
            #expect(row?.status?.state == .ready && row?.status?.address == address)
            #expect(row?.description == description)
        } else {
            #expect(row != nil && row?.status?.state != .ready)
        }
    }
}
