import Meanings
import Model
import NameService
import Testing
import Wire

@testable import Networking

@Suite struct HoldTests {
    var scene = Scene()

    /// The service `web` has no ready task, and a hold of ten seconds that this node got at second 100.
    init() {
        scene.setOwnTask(20, of: 3)
        scene.addService(2, ["web"], ports: [Scene.web])
        scene.setTask(10, of: 2, on: 2, .unready)
        hold(hasHealthCheck: false)
        scene.circumstances.time = Timestamp(seconds: 109)
    }

    private mutating func hold(hasHealthCheck: Bool) {
        var row = scene.view.rows[.service(ServiceID(high: 3, low: 2))] ?? NetworkRow()
        row.service?.hold = ConnectionHold { ($0.milliseconds, $0.hasHealthCheck) = (10_000, hasHealthCheck) }
        scene.view.takeRows([row], beginsSession: false, at: Timestamp(seconds: 100))
    }

    private var held: [Bool] { [scene.plan.heldVirtuals == [Scene.address(2)], scene.plan.ports[0].isHeld] }

    @Test mutating func `a hold ends by the node's own clock, also under the next daemon`() throws {
        scene.view = try NetworkView(encoded: scene.view.encoded)
        #expect(held == [true, true] && scene.plan.expiry == Timestamp(seconds: 110))
        scene.circumstances.time = Timestamp(seconds: 110)
        #expect(held == [false, false] && scene.plan.expiry == nil)
    }

    @Test mutating func `nothing is held while a task takes traffic`() {
        scene.setTask(11, of: 2, on: 3)
        #expect(held == [false, false] && scene.behindPort == [11])
    }

    @Test mutating func `a task that has left gets no repeated SYN until it has ended`() {
        var flows = FlowCleaner()
        scene.setTask(11, of: 2, on: 3)
        _ = flows.actions(for: scene.plan)
        #expect(flows.leaving(in: scene.plan) == [])
        scene.setTask(11, of: 2, on: 3, .unready)
        #expect(flows.leaving(in: scene.plan) == [Scene.address(11)])
        scene.view.takeRows([NetworkRow(removing: .task(TaskID(high: 4, low: 11)))], beginsSession: false)
        #expect(flows.leaving(in: scene.plan) == [])
    }

    @Test mutating func `a name that is also the host name leads to the hold, unless a health check may need peers`() {
        var row = Scene.row(10, of: 2, on: 2, .unready)
        row.task?.names = ["task10", "web"]
        scene.view.takeRows([row], beginsSession: false)
        #expect(scene.answer("web") == [2])
        hold(hasHealthCheck: true)
        #expect(scene.answer("web") == [10])
    }
}
