import Applying
import Bytes
import Cryptography
import Identity
import MembershipSupport
import Model
import Sealing
import Store
import TestSupport
import Testing
import Wire

@testable import KeyManagement

/// The leader's side of renewal, against real nodes.
struct RenewalsTests {
    private let bench: KeysBench
    private let node: JoinedNode
    private var manager: TestManager { bench.manager }
    private var life: UInt64 { bench.cluster.certificateSeconds }

    init() throws {
        bench = try KeysBench()
        node = try bench.join()
    }

    /// Makes the node due, and returns its request with a new key.
    private func request() throws -> Renew {
        bench.rotate(.link)
        return try #require(node.receive(.due(RenewalDue { $0.due = true })))
    }

    // MARK: What is due

    @Test(arguments: [UInt64(0), 150, 300, .max])
    func `a row is due between half and four fifths of its certificate's life`(serial: UInt64) {
        var row = bench.row(node)
        row.serial = Serial(high: 1, low: serial)
        let isDue = [life / 2 - 1, life * 4 / 5].map {
            Renewals.isDue(row, bench.cluster, at: Timestamp(seconds: row.certificateStart.seconds + $0))
        }
        #expect(isDue == [false, true])
    }

    @Test func `a row is due at once if anything in its certificate is outdated`() {
        let changes: [(inout Node) -> Void] = [
            { $0.restored = true }, { $0.roleSince = $0.certifiedAt.next }, { $0.spec?.role = .manager },
            { $0.rootEpoch = 2 }, { $0.ticketEpoch = 2 }, { $0.certificateStart = .zero },
            { $0.certificateEnd = .zero }, { $0.certificateEnd = Timestamp(rawValue: .max) },
            { $0.certificateStart = $0.certificateStart.adding(milliseconds: 301_000) },
        ]
        #expect(!Renewals.isDue(bench.row(node), bench.cluster, at: manager.wallClock))
        for (index, change) in changes.enumerated() {
            var row = bench.row(node)
            change(&row)
            #expect(Renewals.isDue(row, bench.cluster, at: manager.wallClock), "change \(index)")
        }
    }

    @Test func `a due node is asked only over a link, and again after a pause`() {
        #expect(bench.scan().isEmpty)
        bench.rotate(.link)
        let link = manager.links.removeValue(forKey: node.id)
        #expect(!bench.scan().asked.contains(node.id))
        manager.links[node.id] = link
        let asked = (0..<3).map { _ in bench.scan(after: .seconds(1)).asked.contains(node.id) }
        #expect(asked == [true, false, true])
    }

    @Test func `nodes that never answer do not keep the others from being asked`() throws {
        for _ in 0..<2 * Renewals.maxAsked { try bench.join() }
        bench.rotate(.link)
        let rounds = (0..<8).map { _ in bench.scan(after: .seconds(1)).asked }
        #expect(rounds.allSatisfy { $0.count <= Renewals.maxAsked })
        #expect(Set(rounds.joined()).count == manager.store.allNodes.count)
    }

    @Test func `an overdue node is warned of once an hour, and gets no session after its certificate's end`() {
        manager.links = [:]
        #expect(bench.scan(after: .seconds(life * 9 / 10)).warned.contains(node.id))
        #expect(bench.problems[node.id]?.contains("no link") == true && !Renewals.isBarred(bench.row(node), manager))
        #expect(!bench.scan(after: .seconds(3599)).warned.contains(node.id) && bench.scan().warned.contains(node.id))
        manager.advance(by: .seconds(life / 10))
        #expect(Renewals.isBarred(bench.row(node), manager))
    }

    // MARK: The conversation

    @Test func `a renewal replaces key, serial and ticket, and ends the previous ones`() throws {
        let (before, old) = (bench.row(node), try bench.listedCertificate(of: node))
        manager.advance(by: .seconds(life * 2))
        bench.renew(node)
        let (row, new) = (bench.row(node), try bench.listedCertificate(of: node))
        #expect(new.isTimely && new.revision == row.certifiedAt && row.previous == nil)
        #expect(row.key != before.key && row.serial != before.serial && row.ticket != before.ticket)
        #expect(throws: IdentityError.self) { try old.checkListed(against: row, handle: before.ticket) }
        #expect(node.holder.keyring.nextNodeKey == nil && !bench.scan().asked.contains(node.id))
    }

    @Test func `a lost answer is given again with the same serial, also by the next leader`() throws {
        let renew = try request()
        #expect(bench.commit(bench.send(renew, from: node)).answer != nil)
        let serial = bench.row(node).serial
        bench.beginTerm()
        node.receive(.answered(try #require(bench.send(renew, from: node).answer)))
        #expect(node.serial == serial && bench.row(node).serial == serial)
    }

    @Test func `a node gets one command at a time, and none if nothing is due`() throws {
        let early = try #require(node.receive(.due(RenewalDue { $0.due = true })))
        #expect(bench.send(early, from: node).answer == Renewed())
        let renew = try request()
        #expect(bench.send(renew, from: node).count == 1 && bench.send(renew, from: node).isEmpty)
    }

    @Test func `a request with an unknown serial or with the old key is denied`() throws {
        var (unknown, same) = (try request(), try request())
        (unknown.held, same.key) = (Serial(high: 1, low: 1), bench.row(node).key)
        for renew in [unknown, same] {
            #expect(bench.send(renew, from: node).answer?.identity?.failure?.code == .denied)
        }
    }

    @Test func `only the row's own serial ends the previous credential`() throws {
        let renew = try request()
        bench.commit(bench.send(renew, from: node))
        #expect(
            bench.send(Renew { $0.held = renew.held }, from: node).isEmpty && bench.send(Renew(), from: node).isEmpty)
        try bench.listedCertificate(of: node)
    }

    @Test func `a handshake with the new certificate ends the previous credential`() throws {
        let renew = try request()
        bench.commit(bench.send(renew, from: node))
        #expect(bench.step(.linked(node.id, with: renew.held)).isEmpty && bench.row(node).previous != nil)
        bench.commit(bench.step(.linked(node.id, with: bench.row(node).serial)))
        #expect(bench.row(node).previous == nil && bench.step(.linked(node.id, with: bench.row(node).serial)).isEmpty)
    }

    @Test func `the status counts and names the nodes that have not followed a new root`() throws {
        let other = try bench.join()
        bench.rotate(.root)
        bench.renew(other)
        let status = KeyStatus(manager.store)
        #expect(status.nodes == 3 && status.nodesOnRoot == 1 && status.nodesOnLink == 3)
        #expect(status.behind.count == 2 && status.behind.contains(manager.store.shownName(bench.row(node))))
    }

    @Test func `a restored row accepts the credential that the handshake proved`() throws {
        let backup = manager.store
        manager.advance(by: .seconds(life))
        bench.renew(node)
        let proven = bench.row(node).credential
        let renew = try #require(node.receive(.due(RenewalDue { $0.due = true })))
        manager.store = backup
        #expect(bench.step(.asked(renew, by: node.id, proven: proven)).answer?.identity?.failure?.code == .denied)
        var founder = try #require(backup.node(manager.identity.nodeID))
        founder.member = backup.drawFounder(from: &bench.door.generator)
        manager.store.forceNewCluster(with: founder, at: manager.wallClock)
        let answer = bench.commit(bench.step(.asked(renew, by: node.id, proven: proven))).answer
        #expect(bench.row(node).previous == proven && !bench.row(node).restored)
        node.receive(.answered(try #require(answer)))
        #expect(try bench.listedCertificate(of: node).serial == bench.row(node).serial)
    }

    @Test func `a node that missed several roots follows them with one renewal`() throws {
        for _ in 0..<3 { bench.rotate(.root) }
        bench.renew(node)
        #expect(try bench.listedCertificate(of: node).rootEpoch == 4)
        #expect(node.holder.identity.rootKey == bench.cluster.rootKey)
    }

    // MARK: Roles

    @Test func `a promoted node becomes a learner with its next certificate and a new log key`() throws {
        let old = node.holder.keyring.logKeys
        bench.setRole(.manager, of: node)
        #expect(bench.row(node).member == .none)
        bench.renew(node)
        let (row, keyring) = (bench.row(node), node.holder.keyring)
        #expect(row.memberState == .learner && keyring.identity?.member == row.member && row.member != .none)
        #expect(try bench.listedCertificate(of: node).role == .manager)
        #expect(
            keyring.logKeys.count == 1 && keyring.logKeys != old && node.holder.identity.isRoleOutdated(by: keyring))
    }

    @Test func `a node that the leader can't dial stays a worker, and its row says why`() throws {
        bench.setRole(.manager, of: node)
        bench.renew(node, probeError: "no route")
        let row = bench.row(node)
        #expect(row.spec?.role == .worker && row.member == .none && row.refusedPromotion.hasSuffix("no route"))
        #expect(try bench.listedCertificate(of: node).role == .worker && bench.scan().isEmpty)
    }

    @Test func `a node of the version before stays a worker, and its row says why`() {
        bench.manager.levels[bench.row(node).id] = FeatureLevel.previous
        bench.setRole(.manager, of: node)
        bench.renew(node)
        #expect(bench.row(node).member == .none)
        #expect(bench.row(node).refusedPromotion.contains("feature level \(FeatureLevel.previous)"))
    }

    @Test func `a demoted manager drops its log keys and the cluster's keys with its certificate`() throws {
        let second = try bench.join(.manager)
        second.holder.change { $0.cluster = bench.keys.cluster }
        bench.setRole(.worker, of: second)
        bench.renew(second)
        #expect(try bench.listedCertificate(of: second).role == .worker)
        #expect(second.holder.keyring.cluster == nil && second.holder.keyring.logKeys.isEmpty)
    }

    @Test func `a manager that only renews keeps its log keys and the cluster's keys`() throws {
        let second = try bench.join(.manager)
        second.holder.change { $0.cluster = bench.keys.cluster }
        let before = second.holder.keyring
        manager.advance(by: .seconds(life))
        bench.renew(second)
        let after = second.holder.keyring
        #expect(after.nodeKey != before.nodeKey && after.cluster == before.cluster && after.logKeys == before.logKeys)
    }

    // MARK: Clocks

    @Test func `a node that saw a wrong clock in its handshake is told the time again, however soon that is set`() {
        manager.skews[node.id] = 86_400
        _ = bench.step(.linked(node.id, with: bench.row(node).serial))
        manager.skews = [:]
        let told = bench.scan().map { if case .ask(node.id, let due) = $0 { due.time } else { Timestamp.zero } }
        #expect(told == [manager.wallClock])
    }

    @Test func `a leader whose clock a majority contradicts issues nothing and hands over`() throws {
        let others = [try bench.join(.manager), try bench.join(.manager)]
        bench.holders = Set(others.map(\.id))
        let renew = try request()
        manager.skews = [others[0].id: 9000, others[1].id: 9100]
        #expect(bench.send(renew, from: node).answer == Renewed() && bench.scan().isEmpty)
        let complaint = "the clock of m1 is 2 hours behind the clock of most managers"
        #expect(bench.scan(after: .seconds(3)) == [.handOver(complaint)])
        // Two wrong clocks that disagree with each other are no majority.
        manager.skews[others[1].id] = -9000
        #expect(bench.commit(bench.send(renew, from: node)).answer?.identity?.certificate.isEmpty == false)
    }
}

/// Renewal with lost, repeated and late messages, failed writes, crashes and changes of leader, role and keys.
@Test(arguments: Effort.seeds(UInt64(1)...12))
func `under any faults a node's stored credential is in its row, and renewal finishes afterwards`(seed: UInt64) throws {
    let bench = try KeysBench()
    let node = try bench.join()
    var chance = SplitMix(seed: seed)
    var (effects, requests) = ([Renewals.Effect](), [Renew]())
    func below(_ bound: Int) -> Int { Int.random(in: 0..<bound, using: &chance) }
    for _ in 0..<600 {
        node.time = bench.manager.wallClock
        switch below(24) {
        case 0...2: effects += bench.scan()
        case 3...10 where !effects.isEmpty:
            let effect = effects.remove(at: below(effects.count))
            switch effect {
            case .ask(node.id, let due): requests += node.step(.due(due)).map { [$0] } ?? []
            case .answer(node.id, let renewed):
                node.step(.answered(renewed))
                if below(4) == 0 { effects.append(effect) }
            case .probe(let id, _): effects += bench.step(.probed(id, error: below(4) == 0 ? "no route" : nil))
            case .propose: effects += bench.commit([effect])
            case .ask, .answer, .warn, .handOver: break
            }
        case 11...14 where !requests.isEmpty:
            let index = below(requests.count)
            effects += bench.send(below(4) == 0 ? requests[index] : requests.remove(at: index), from: node)
        case 15...18: requests += node.finishWrite(error: below(5) == 0 ? "full" : nil).map { [$0] } ?? []
        case 19: node.crash(keepingWrite: below(2) == 0)
        case 20:
            for case .propose(let command) in effects where below(2) == 0 { bench.manager.commit(.renewNode(command)) }
            effects.removeAll { if case .answer = $0 { false } else { true } }
            bench.beginTerm()
        case 21 where below(3) == 0: bench.rotate(.link)
        case 22 where below(3) == 0: bench.setRole(below(2) == 0 ? .worker : .manager, of: node)
        case 23 where below(6) == 0 && bench.cluster.roots.count < 8: bench.rotate(.root)
        default: break
        }
        try bench.listedCertificate(of: node)
    }
    node.crash(keepingWrite: true)
    bench.beginTerm()
    for _ in 0..<3 { bench.renew(node) }
    let row = bench.row(node)
    #expect(row.previous == nil && !Renewals.isDue(row, bench.cluster, at: bench.manager.wallClock))
    #expect(try bench.listedCertificate(of: node).role == row.role && row.certifiedAt > Index(2))
}
