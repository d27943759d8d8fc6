import Compose
import Model
import Testing
import Wire

@Test func `a declared network becomes a piece of the stack`() throws {
    let read = ReadStack(
        service: "networks: {back: {aliases: [db]}}",
        """
        networks:
          back:
            driver: overlay
            internal: true
            attachable: true
            labels: [tier=data]
            driver_opts: {encrypted: ""}
            ipam: {driver: default, config: [{subnet: 10.9.0.0/24}]}
        """)
    let expected = NetworkSpec {
        ($0.name, $0.driver, $0.subnet) = ("shop_back", "overlay", "10.9.0.0/24")
        ($0.isInternal, $0.isAttachable) = (true, true)
        $0.labels = ["tier": "data", StackLabel.namespace: "shop"]
        $0.options = ["encrypted": ""]
    }
    #expect(read.definition.networks == [expected] && read.said.isEmpty)
    #expect(read.task.networks.map(\.aliases) == [["web", "db"]])
}

@Test func `only the stack's own networks are created, and only if a service uses them`() {
    #expect(ReadStack(service: "init: true").definition.networks.map(\.name) == ["shop_default"])
    let external = ReadStack(service: "init: true", "networks: {default: {external: {name: proxy}, driver: overlay}}")
    #expect(external.definition.networks.isEmpty && external.task.networkNames == ["proxy"])
    #expect(external.says("networks.default.driver is ignored"))
    let unused = ReadStack(service: "networks: [a, b]", "networks: {a: {name: n}, b: {name: n}, c: }")
    #expect(unused.definition.networks.map(\.name) == ["n"] && unused.task.networkNames == ["n"])
    #expect(unused.said == [])
}

@Test func `a host program joins only the networks that it names`() {
    let process = "services: {a: {x-conclave-process: true, command: a"
    let plain = ReadStack(process + "}}")
    #expect(plain.isTaken && plain.task.networks.isEmpty && plain.definition.networks.isEmpty)
    let joined = ReadStack(process + ", networks: [default]}}")
    #expect(joined.task.networkNames == ["shop_default"] && joined.definition.networks.count == 1)
}

@Test func `the network host stands alone`() {
    let read = ReadStack(service: "networks: [default, host]", "networks: {host: {external: true}}")
    #expect(read.task.networks.map(\.network) == ["host"] && read.says("keeps only host"))
}

@Test(arguments: ["10.9.0.0/30", "10.9.0/24", "ten"]) func `a bad subnet is refused with its line`(subnet: String) {
    let read = ReadStack(service: "init: true", "networks: {default: {ipam: {config: [subnet: \(subnet)]}}}")
    #expect(!read.isTaken && read.says("f:2: networks.default.ipam.config[0].subnet must be"))
}

@Test func `the settings of names reach the spec`() {
    let read = ReadStack(
        service: "dns: 10.0.0.2, dns_search: [a, b], dns_opt: ['ndots:2'], deploy: {endpoint_mode: dnsrr}")
    #expect(
        read.program.dns == DNSConfig { ($0.servers, $0.search, $0.options) = (["10.0.0.2"], ["a", "b"], ["ndots:2"]) })
    #expect(read.service.usesDNSRoundRobin && read.said.isEmpty)
}
