import Model
import Testing
import Wire

struct EarlierFaultsTests {
    private static let text = "verify failed: exit code 1: hunter2"
    private static let fault = Fault(.verifyFailed, text: "verify failed: exit code 1", output: "hunter2")

    @Test func `a task's fault, its folder's and its message get records, and keep their texts`() {
        var status = TaskStatus { ($0.error, $0.message) = (Self.text, StatusReason.takenBack.message) }
        status.folder = FolderStatus { $0.failure = Self.text }
        var task = StoredTask { $0.status = status }
        task.recordEarlierFaults()
        #expect(task.status?.recordedFault == Self.fault && task.status?.folder?.recordedFault == Self.fault)
        #expect(task.status?.recordedReason == .takenBack)
        #expect(task.status?.error == Self.text && task.status?.fault == status.fault)
    }

    @Test func `a paused update records the task that has ended`() {
        let message = "update paused due to failure or early termination of task abc123"
        var service = Service { $0.updateStatus = UpdateStatus { $0.message = message } }
        service.recordEarlierFaults()
        #expect(service.updateStatus?.recordedFault?.subject == "abc123")
    }

    @Test func `a rollout records its own fault and those of its tasks`() {
        let trouble = TaskTrouble { $0.reason = Self.text }
        var rollout = Rollout { ($0.message, $0.troubles, $0.unreachable) = (Self.text, [trouble], [trouble]) }
        rollout.recordEarlierFaults()
        #expect(rollout.recordedFault == Self.fault)
        #expect((rollout.troubles + rollout.unreachable).map(\.recordedFault) == [Self.fault, Self.fault])
    }

    @Test func `a secret records the faults of its rotation and hooks, and a driver's remark as output`() {
        var secret = Secret()
        secret.rotation = RotationStatus { ($0.error, $0.warning) = (Self.text, "the quota is low") }
        secret.versions = [StoredVersion { $0.hook = HookStatus { $0.error = Self.text } }, StoredVersion()]
        secret.recordEarlierFaults()
        #expect(secret.rotation?.recordedFault == Self.fault)
        #expect(secret.rotation?.recordedWarning == Fault(text: "", output: "the quota is low"))
        #expect(secret.versions[0].hook?.recordedFault == Self.fault && secret.versions[1].hook == nil)
    }

    @Test(arguments: [0, 11] as [UInt32])
    func `a node's faults are read from its words only below level 11`(level: UInt32) {
        var description = NodeDescription { $0.level = level }
        description.attributes = ["engine": "/run/docker.sock", "container-unavailable": "away"]
        var node = Node { $0.description = description }
        node.recordEarlierFaults()
        let expected: [FaultReason] = level == 0 ? [.engineFailed] : []
        #expect(node.description?.recordedFaults.map(\.reason) == expected)
    }

    @Test func `an object with a recorded fault, a plain text or no status stays as it is`() {
        var status = TaskStatus()
        status.fault = Fault(.unhealthy, text: "verify failed")
        for before in [StoredTask { $0.status = status }, StoredTask()] {
            var task = before
            task.recordEarlierFaults()
            #expect(task == before)
        }
        var service = Service { $0.updateStatus = UpdateStatus { $0.message = "update completed" } }
        service.recordEarlierFaults()
        #expect(service.updateStatus?.recordedFault == nil)
    }
}
