import KeyManagement
import Model
import Store
import TestSupport
import Testing
import Wire

/// `m1` is asked by the locked `m2`.
private final class UnlockingBench {
    let manager = TestManager()
    let asker: NodeID
    var isAtItsAddress = true
    var unlocking: PeerUnlocking

    init() {
        unlocking = PeerUnlocking(at: manager.now)
        manager.advance(by: PeerUnlocking.settling)
        asker = manager.addNode(2, .manager).id
        manager.identity.managers = manager.store.managerAddresses
    }

    func judge(_ node: NodeID? = nil, lock: LockPolicy? = nil) -> PeerUnlocking.Verdict {
        unlocking.authorizeAsker(node ?? asker, isAtItsAddress: isAtItsAddress, lock: lock, manager)
    }

    func takeUnrecorded() -> [NodeID] { unlocking.takeUnrecorded() }
}

extension PeerUnlocking.Verdict {
    fileprivate var refusal: FailureCode? { if case .refuse(let failure) = self { failure.code } else { nil } }
}

struct PeerUnlockingTests {
    private let bench = UnlockingBench()

    @Test func `a manager with a leader asks the majority, even if an operator unlocked it`() {
        bench.unlocking.isVouchedFor = true
        #expect(bench.judge() == .askMajority && bench.takeUnrecorded().isEmpty)
    }

    @Test func `without a leader only a manager that an operator unlocked hands over, and only to known managers`() {
        bench.manager.isLed = false
        #expect(bench.judge().refusal == .unavailable)
        bench.unlocking.isVouchedFor = true
        #expect(bench.judge() == .handOver && bench.judge(NodeID(high: 9, low: 9)).refusal == .unavailable)
    }

    @Test(arguments: [false, true])
    func `the policy and a running twin forbid an unlock`(isLed: Bool) {
        (bench.manager.isLed, bench.unlocking.isVouchedFor) = (isLed, true)
        #expect(bench.judge(lock: LockPolicy { $0.noPeerUnlock = true }).refusal == .denied)
        bench.manager.links[bench.asker] = 2
        #expect(bench.judge().refusal == .denied && bench.judge(bench.manager.identity.nodeID).refusal == .denied)
    }

    @Test(arguments: [false, true])
    func `an asker at another address is refused, and told the expected one`(isLed: Bool) {
        (bench.manager.isLed, bench.unlocking.isVouchedFor, bench.isAtItsAddress) = (isLed, true, false)
        let refusal = PeerUnlocking.misplacement(of: bench.asker, bench.manager)
        #expect(bench.judge() == .refuse(refusal) && bench.takeUnrecorded().isEmpty)
        #expect(refusal.code == .denied && refusal.message.contains("192.0.2.2:7377"))
    }

    @Test func `an unlock without a majority is recorded once, and the first leader ends the operator's word`() {
        (bench.manager.isLed, bench.unlocking.isVouchedFor) = (false, true)
        #expect(bench.judge() == .handOver && bench.judge() == .handOver)
        #expect(bench.takeUnrecorded() == [bench.asker] && bench.judge().refusal == .unavailable)
        bench.unlocking.recordFailed(bench.asker)
        #expect(bench.takeUnrecorded() == [bench.asker] && bench.takeUnrecorded().isEmpty)
    }

    @Test(arguments: [false, true])
    func `a manager that has just started hands nothing over, since a running twin may not have linked yet`(isLed: Bool)
    {
        bench.unlocking = PeerUnlocking(at: bench.manager.now)
        (bench.manager.isLed, bench.unlocking.isVouchedFor) = (isLed, true)
        #expect(bench.judge().refusal == .unavailable)
        bench.manager.advance(by: PeerUnlocking.settling)
        #expect(bench.judge().refusal == nil)
    }

    @Test func `a manager that has missed a turn of the unlock key leaves the decision to a majority`() {
        (bench.manager.isLed, bench.unlocking.isVouchedFor) = (false, true)
        let lock = LockPolicy { $0.epoch = 2 }
        bench.unlocking.noteHello(of: bench.asker, epoch: 2, lock: lock, bench.manager)
        bench.unlocking.noteHello(of: NodeID(high: 9, low: 9), epoch: 3, lock: lock, bench.manager)
        #expect(bench.judge() == .handOver)
        bench.unlocking.noteHello(of: bench.asker, epoch: 3, lock: lock, bench.manager)
        #expect(bench.judge().refusal == .unavailable)
        bench.manager.isLed = true
        #expect(bench.judge() == .askMajority)
    }

    @Test func `a manager counts as locked for five seconds after it asked`() {
        #expect(bench.judge() == .askMajority)
        let isLocked = [4, 5].map { bench.unlocking.isLocked(bench.asker, at: bench.manager.now + .seconds($0)) }
        #expect(isLocked == [true, false])
    }
}
