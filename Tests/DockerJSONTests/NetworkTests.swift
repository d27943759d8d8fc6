import DockerJSON
import Model
import Testing
import Text
import Wire

private let back = Network {
    ($0.id, $0.base, $0.prefix) = (NetworkID(high: 1, low: 2), 0x0a09_0000, 24)
    $0.spec = NetworkSpec { ($0.name, $0.isInternal) = ("back", true) }
}

private func port(_ published: UInt32, _ target: UInt32, isUDP: Bool = false, at address: String = "") -> PortConfig {
    PortConfig { ($0.published, $0.target, $0.isUDP, $0.address) = (published, target, isUDP, address) }
}

@Test func `a network is shown with Docker's fields, and an earlier release's bridge without an ID`() {
    let json = ShownNetwork { $0.network = back }.dockerJSON
    #expect(["Name", "Scope", "Driver", "Internal"].map { json[$0] } == ["back", "swarm", "overlay", true])
    #expect(json["IPAM"]?["Config"] == [["Subnet": "10.9.0.0/24", "Gateway": "10.9.0.1"]])
    let old = ShownNetwork { $0.network = Network { $0.isLocal = true } }.dockerJSON
    #expect(["Id", "Scope", "Driver"].map { old[$0] } == ["", "local", "bridge"] && old["IPAM"]?["Config"] == [])
}

@Test func `neighbouring ports are shown as ranges`() {
    #expect([port(81, 81), port(80, 80), port(82, 80)].dockerWords == ["*:80-81->80-81/tcp", "*:82->80/tcp"])
    #expect([port(80, 80), port(81, 80), port(82, 81)].dockerWords == ["*:80-81->80/tcp", "*:82->81/tcp"])
    #expect(
        [port(54, 54, isUDP: true), port(53, 53), port(55, 55, at: "::1")].dockerWords
            == ["*:53->53/tcp", "[::1]:55->55/tcp", "*:54->54/udp"])
}

@Test func `a service's spec has the ports as asked for, and its endpoint as given`() {
    var service = Service { $0.spec = ServiceSpec { $0.task = TaskSpec { $0.ports = [port(0, 80)] } } }
    service.ports = [port(30000, 80)]
    service.virtualAddresses = [NetworkAddress { ($0.networkID, $0.address) = (back.id, 0x0a09_0002) }]
    let json = ShownService { $0.service = service }.dockerJSON(in: [back])
    let asked: JSON = ["Protocol": "tcp", "TargetPort": 80, "PublishMode": "ingress"]
    #expect(json["Spec"]?["EndpointSpec"] == ["Mode": "vip", "Ports": [asked]])
    #expect(json["Endpoint"]?["Ports"]?.array?.first?["PublishedPort"] == 30000)
    #expect(json["Endpoint"]?["VirtualIPs"] == [["NetworkID": "\(back.id)", "Addr": "10.9.0.2/24"]])
}

@Test func `a job is shown with its mode, its run and the restart condition that applies`() {
    let spec = ServiceSpec { ($0.job, $0.replicated) = (JobSpec(), ReplicatedMode { $0.replicas = 3 }) }
    let json = Service { ($0.spec, $0.jobStatus) = (spec, JobStatus { $0.iteration = 2 }) }.dockerJSON
    #expect(json["Spec"]?["Mode"] == ["ReplicatedJob": ["MaxConcurrent": 3, "TotalCompletions": 3]])
    #expect(json["Spec"]?["TaskTemplate"]?["RestartPolicy"]?["Condition"] == "on-failure")
    #expect(json["JobStatus"]?["JobIteration"] == ["Index": 2])
}

@Test func `a task is shown with its addresses`() {
    let task = StoredTask { $0.networks = [TaskNetwork { ($0.network, $0.address) = (back, 0x0a09_0005) }] }
    let attached = ShownTask { $0.task = task }.dockerJSON["NetworksAttachments"]?.array?.first
    #expect(attached?["Addresses"] == ["10.9.0.5/24"] && attached?["Network"]?["Spec"]?["Name"] == "back")
}
