import Meanings
import Model
import Testing
import Wire

@testable import Worker

/// A node starts a task only when those that were told to stop have given up what it needs (M2).
struct PredecessorTests {
    enum Share: CaseIterable { case nothing, slot, volume, address, port }

    private func tasks(sharing share: Share, _ bench: Bench) -> [StoredTask] {
        [1, 2].map { (number: UInt64) -> StoredTask in
            var task = bench.task(number, secrets: 0)
            (task.serviceName, task.slot) = ("db", share == .slot ? 1 : number)
            let volume = share == .volume ? "data" : "data\(number)"
            task.spec?.program?.mounts = [Mount { ($0.type, $0.source) = (.volume, volume) }]
            task.networks = [TaskNetwork { $0.address = share == .address ? 7 : UInt32(number) }]
            task.ports = [PortConfig { ($0.isHostMode, $0.published) = (true, share == .port ? 80 : UInt32(number)) }]
            return task
        }
    }

    @Test(arguments: Share.allCases)
    func `a task is prepared during a removal, and starts after it only if it needs the address or a port`(share: Share)
    {
        var bench = Bench()
        bench.activate()
        let tasks = tasks(sharing: share, bench)
        _ = bench.step(bench.assignment(1, .complete, [bench.change(tasks[0])]))
        _ = bench.step(.runner(tasks[0].id, .prepared(PreparedTask())))
        _ = bench.step(.runner(tasks[0].id, .program(.started(pid: 77))))
        _ = bench.step(.runner(tasks[0].id, .program(.ended(code: 0, reason: Fault()))))
        #expect(bench.step(bench.assignment(2, .complete, [bench.change(tasks[1])])).names.contains("prepare"))
        let waits = share == .address || share == .port
        #expect(bench.step(.runner(tasks[1].id, .prepared(PreparedTask()))).names.contains("start") != waits)
        #expect((bench.agent.task(tasks[1].id)?.status.reason == .awaitsPredecessor) == waits)
        #expect(bench.step(.runner(tasks[0].id, .cleaned)).names.contains("start") == waits)
    }

    @Test(arguments: Share.allCases)
    func `a task waits for a stopping one with which it shares something`(share: Share) {
        var bench = Bench()
        bench.activate()
        let tasks = tasks(sharing: share, bench)
        _ = bench.step(bench.assignment(1, .complete, [bench.change(tasks[0])]))
        _ = bench.step(.runner(tasks[0].id, .prepared(PreparedTask())))
        _ = bench.step(.runner(tasks[0].id, .program(.started(pid: 77))))
        let isPrepared = bench.step(bench.assignment(2, .complete, [bench.change(tasks[1])])).names.contains("prepare")
        #expect(isPrepared == (share == .nothing))
        #expect((bench.agent.task(tasks[1].id)?.status.reason == .awaitsPredecessor) != isPrepared)
        _ = bench.step(.runner(tasks[0].id, .program(.ended(code: 0, reason: Fault()))))
        #expect(bench.step(.runner(tasks[0].id, .cleaned)).names.contains("prepare") != isPrepared)
    }
}
