import DockerSpecs
import Model
import Testing
import Text
import Wire

struct WritingTests {
    @Test func `a job's task on the host looks like one of Swarm`() {
        var task = StoredTask()
        (task.id, task.slot, task.jobIteration) = (TaskID(high: 1, low: 2), 2, 3)
        task.status = TaskStatus { $0.state = .running }
        task.networks = [TaskNetwork { ($0.network, $0.address) = (front, front.base + 5) }]
        let json = ShownTask { $0.task = task }.apiJSON(networks: [])
        #expect(json.at("Spec/ContainerSpec/Image") == JSON(hostProgram))
        #expect(json.at("Slot") == 1)
        #expect(json.at("JobIteration/Index") == 3)
        #expect(json.at("CreatedAt") == "0001-01-01T00:00:00Z")
        #expect(json.at("NetworksAttachments/0/Addresses") == ["10.0.0.5/24"])
        #expect(json.at("Status/ContainerStatus/ContainerID").string?.count == 64)
    }

    @Test func `a virtual address has a prefix even if its network is not known`() {
        let service = Service {
            $0.virtualAddresses = [NetworkAddress { ($0.networkID, $0.address) = (front.id, front.base + 2) }]
        }
        for (networks, address) in [([front], "10.0.0.2/24"), ([], "10.0.0.2/32")] {
            let json = ShownService { $0.service = service }.apiJSON(
                networks: networks, insertsDefaults: false, hasStatus: false)
            #expect(json.at("Endpoint/VirtualIPs/0/Addr").string == address)
        }
    }

    @Test func `a node's address has no port`() {
        for (address, host) in [("10.0.0.1:7", "10.0.0.1"), ("[fd00::1]:7", "fd00::1"), ("fd00::1", "fd00::1")] {
            let node = ShownNode { $0.node = Node { $0.address = address } }
            #expect(node.apiJSON.at("Status/Addr").string == host)
        }
    }
}
