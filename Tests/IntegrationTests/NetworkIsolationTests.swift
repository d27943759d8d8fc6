import Foundation
import TestSupport
import TestTraits
import Testing

/// A sample of the cases of `NetworkingTests.IsolationTests` on real hosts, one with Docker and one with Podman.
@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct NetworkIsolationTests {
    @Test(arguments: Effort.seeds(Effort.current == .soak ? UInt64(1)...6 : 1...1))
    func `each task reaches what the model says, and nothing else`(seed: UInt64) throws {
        let rig = try Rig("isolation", ["m1": "docker", "w1": "podman"])
        defer { rig.tearDown() }
        try rig.addStandIn()
        try rig.must(on: "outside", "TASK=outside@none setsid \(Rig.stacks)/Image/start >/dev/null 2>&1 </dev/null &")
        let drawn = IsolationCase(seed: seed, services: 10)
        try deploy(drawn, on: rig)
        let addresses = try drawn.services.map {
            try rig.exec(in: "\($0.name).1", "ip -4 -o address | grep -o 'inet [0-9.]*' | cut -c6-")
        }
        for asker in drawn.services {
            var expected = [Rig.client: IsolationCase.reachesOutside(asker) ? "outside" : nil]
            for server in drawn.services where server.publishesPort {
                let port = "\(rig.address(rig.nodes[asker.node])):\(8000 + server.number)"
                expected.updateValue(IsolationCase.reachesOutside(asker) ? server.name : nil, forKey: port)
            }
            for server in drawn.services where server != asker {
                for address in addresses[server.number] where address != "127.0.0.1" {
                    let network = server.networks.first { address.hasPrefix("10.\($0.number).0.") }
                    // Each node gives out the addresses of a local network by itself. Tasks without a network of their
                    // own share a bridge, as in their engine.
                    if network?.isLocal != false, server.node != asker.node { continue }
                    if network == nil, asker.networks.allSatisfy(\.isLocal),
                        asker.publishesPort == server.publishesPort,
                        asker.publishesPort || asker.networks.isEmpty
                    {
                        continue
                    }
                    let isReached = network.map { IsolationCase.reaches(asker, server, in: $0) } == true
                    expected.updateValue(isReached ? server.name : nil, forKey: address)
                }
            }
            var answers: [String: String] = [:]
            let wanted = expected.compactMapValues(\.self)
            // An answer may be late on a busy machine, but one that is not allowed fails at once.
            _ = try eventually {
                answers = try rig.fetch(expected.keys.sorted(), in: "\(asker.name).1", within: scaled(2)).mapValues(
                    \.service)
                return answers == wanted || answers.contains { wanted[$0.key] != $0.value }
            }
            #expect(answers == wanted, "from \(asker.name), with seed \(seed): \(drawn)")
        }
    }

    private func deploy(_ drawn: IsolationCase, on rig: Rig) throws {
        var lines = IsolationCase.networks.map {
            "conclave network create --driver \($0.isLocal ? "bridge" : "overlay") --internal=\($0.isInternal) "
                + "--subnet 10.\($0.number).0.0/24 \($0.name)"
        }
        for service in drawn.services {
            var options = (service.isCutOff ? ["none"] : service.networks.map(\.name)).map { "--network \($0)" }
            if service.publishesPort { options.append("--publish \(8000 + service.number):80") }
            lines.append(
                "conclave service create \(Rig.standInOptions) --name \(service.name) --stop-grace-period 0s "
                    + "--constraint node.hostname==\(rig.nodes[service.node]) \(options.joined(separator: " ")) standin"
            )
        }
        try rig.must(on: "m1", (["set -e"] + lines).joined(separator: "\n"))
        for service in drawn.services { try rig.cluster.waitRunning("m1", service.name, 1) }
    }

    /// `Tools/soak hosts` runs all scenarios.
    @Test func `a host's own firewall is named, and the advice mends it`() throws {
        try expectHostScenarios("short")
    }
}
