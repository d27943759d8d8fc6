import Bytes
import Consumers
import Meanings
import Model
import Testing

@Suite final class FolderDemandTests {
    private var core = FolderDemand(grace: .seconds(300))
    private let db = GrantPosition(grant: "db", volume: "v")

    @discardableResult
    private func step(_ event: FolderDemand.Event, at seconds: UInt64) -> [FolderDemand.Effect] {
        core.step(event, at: Moment(milliseconds: seconds * 1000))
    }

    private func wake(at seconds: UInt64) -> [FolderDemand.Effect] { step(.wake(refusals: [:]), at: seconds) }
    private func claim(at seconds: UInt64) -> [FolderDemand.Effect] {
        step(.claimed(number: 1, db, wait: .seconds(3)), at: seconds)
    }

    @Test func `a folder is handed out only while it has files`() {
        #expect(claim(at: 0) == [.demand([db])])
        #expect(step(.filled(db, isAdopted: false), at: 1) == [.handOut(claim: 1, db)])
        #expect(claim(at: 2) == [.handOut(claim: 1, db)])
        #expect(step(.revoked(db), at: 3) == [])
        #expect(claim(at: 4) == [])
    }

    @Test func `a claim without an answer is refused in time, and the node goes on asking`() {
        #expect(claim(at: 0) == [.demand([db])])
        #expect(wake(at: 2) == [])
        #expect(wake(at: 3) == [.refuse(claim: 1, nil)])
        #expect(wake(at: 303) == [.demand([])])
        #expect(core.nextWake == nil)
    }

    @Test func `the leader's refusal ends a claim, unless it may be older than the grant`() {
        let failure = Failure(.notFound, "no such grant")
        #expect(claim(at: 0) == [.demand([db])])
        #expect(step(.wake(refusals: [db: failure]), at: 0) == [])
        #expect(step(.wake(refusals: [db: failure]), at: 1) == [.refuse(claim: 1, failure), .demand([])])
    }

    @Test func `a folder outlives its last consumer by the grace, and stays while a process has it`() {
        #expect(step(.filled(db, isAdopted: true), at: 0) == [.demand([db])])
        step(.used([db]), at: 1)
        #expect(wake(at: 1000) == [])
        step(.used([]), at: 1000)
        #expect(wake(at: 1299) == [])
        #expect(wake(at: 1300) == [.search([db])])
        #expect(step(.searched([db], held: [db]), at: 1300) == [])
        #expect(wake(at: 1600) == [.search([db])])
        #expect(step(.searched([db], held: []), at: 1600) == [.demand([])])
    }

    @Test(arguments: UInt64(1)...10)
    func `in any order of events, each claim is answered once, a used folder is demanded, and nothing stays`(
        seed: UInt64
    ) {
        var random = SplitMix(seed: seed)
        var (filled, used, open) = (Set<GrantPosition>(), Set<GrantPosition>(), Set<UInt64>())
        var searches: [FolderDemand.Event] = []
        func feed(_ event: FolderDemand.Event, at now: UInt64) {
            for effect in step(event, at: now) {
                switch effect {
                case .handOut(let claim, let folder):
                    #expect(open.contains(claim) && filled.contains(folder) && core.demanded.contains(folder))
                    open.remove(claim)
                case .refuse(let claim, _):
                    #expect(open.contains(claim))
                    open.remove(claim)
                case .search(let folders): searches.append(.searched(folders, held: []))
                case .demand, .startContainer: break
                }
            }
            #expect(used.isSubset(of: core.demanded))
        }
        for now in stride(from: UInt64(0), to: 10_000, by: 50) {
            let folder = GrantPosition(grant: "db", volume: "v\(random.next() % 3)")
            switch random.next() % 5 {
            case 0:
                open.insert(now)
                feed(.claimed(number: now, folder, wait: .seconds(60)), at: now)
            case 1:
                filled.formSymmetricDifference([folder])
                feed(filled.contains(folder) ? .filled(folder, isAdopted: false) : .revoked(folder), at: now)
            case 2:
                used.formSymmetricDifference([folder])
                feed(.used(used), at: now)
            case 3 where !searches.isEmpty: feed(searches.removeFirst(), at: now)
            default: feed(.wake(refusals: [:]), at: now)
            }
        }
        used = []
        feed(.used([]), at: 10_000)
        for now: UInt64 in [11_000, 12_000] { feed(.wake(refusals: [:]), at: now) }
        for search in searches { feed(search, at: 12_000) }
        #expect(open.isEmpty && core.demanded.isEmpty && core.nextWake == nil)
    }

    @Test func `a refused container is started when its folder comes, however late, and then only after a pause`() {
        #expect(step(.awaited(container: "c", db), at: 0) == [.demand([db])])
        #expect(core.nextWake == nil)
        #expect(step(.filled(db, isAdopted: false), at: 9000) == [.startContainer("c")])
        #expect(step(.awaited(container: "c", db), at: 9001) == [])
        #expect(wake(at: 9030) == [.startContainer("c")])
        #expect(step(.awaited(container: "c", nil), at: 9031) == [.demand([])])
    }

    @Test func `one folder too many displaces none`() {
        step(.used(Set((0..<GrantLimits.positionsPerNode).map { GrantPosition(grant: "x", volume: "v\($0)") })), at: 0)
        #expect(claim(at: 0) == [])
        let codes = wake(at: 1).map { effect -> FailureCode? in
            if case .refuse(1, let failure) = effect { failure?.code } else { nil }
        }
        #expect(codes == [.denied])
    }
}
