import Model
import Platform
import Testing
import Wire

@testable import NodeAgent

@Test func `a container and a stack's volumes are launched with Docker's labels`() throws {
    let stack: StringMap = [StackLabel.namespace: "shop"]
    var task = StoredTask { ($0.serviceName, $0.slot, $0.id) = ("shop_web", 2, TaskID(high: 1, low: 1)) }
    (task.serviceID, task.nodeID) = (ServiceID(high: 2, low: 2), NodeID(high: 3, low: 3))
    task.spec = TaskSpec {
        $0.container = ContainerSpec { $0.labels = stack }
        $0.program = ProgramSpec { $0.mounts = [Mount { $0.volumeLabels = stack }, Mount()] }
    }
    let plan = LaunchPlan(options: AgentDriver.Options(stateDirectory: "/state", runDirectory: "/run"))
    let spec = try plan.launch(of: task, as: UserTable.User(uid: 0, gid: 0), folders: nil).spec
    let labels = ["service.name", "service.id", "task.name", "task.id", "node.id"].map {
        spec.container?.labels["com.docker.swarm.\($0)"]
    }
    #expect(labels == ["shop_web", "\(task.serviceID)", "shop_web.2.\(task.id)", "\(task.id)", "\(task.nodeID)"])
    #expect(spec.container?.labels["com.docker.stack.namespace"] == "shop")
    #expect(spec.program?.mounts.map { $0.volumeLabels["com.docker.stack.namespace"] } == ["shop", nil])
}
