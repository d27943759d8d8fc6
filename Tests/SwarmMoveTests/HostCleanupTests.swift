import Model
import SwarmMove
import Testing
import Text
import Wire

struct HostCleanupTests {
    private var scene = Scene()

    private var cluster: ReturnPlan.Origin {
        var cluster = ReturnPlan.Origin()
        cluster.nodes = scene.cluster.nodes
        return cluster
    }

    private func hosts(_ journal: MoveJournal, seeing cluster: ReturnPlan.Origin?) -> Set<String> {
        HostCleanup(of: ["a"], in: journal).findHosts(in: scene.swarm, seeing: cluster)
    }

    @Test mutating func `the hosts are those with a task, or all if no manager has said where the tasks are`() throws {
        try scene.add("a_db")
        var journal = scene.journal
        #expect(hosts(journal, seeing: cluster) == ["w1"])
        var later = cluster
        later.tasks = [StoredTask { $0.nodeID = scene.cluster.nodes[0].id }]
        #expect(hosts(journal, seeing: later) == ["m1", "w1"])
        #expect(hosts(journal, seeing: nil) == ["m1", "w1"])
        journal.recordCleanup(on: ["w1"], for: ["a"], now: 0)
        #expect(hosts(journal, seeing: nil) == ["w1"])
    }

    @Test(arguments: [("host", ["w1"]), ("ingress", ["m1", "w1"])])
    mutating func `a published port is freed on every host that has it`(mode: String, expected: [String]) throws {
        let port = #"{"TargetPort": 80, "PublishedPort": 80, "PublishMode": "\#(mode)"}"#
        try scene.add("a_web", spec: #""EndpointSpec": {"Ports": [\#(port)]}"#)
        try scene.add("b_db")
        #expect(hosts(scene.journal, seeing: cluster).sorted() == expected)
        #expect(HostCleanup(of: ["a"], in: scene.journal).commands.contains { $0.hasPrefix("nft ") })
        #expect(!HostCleanup(of: ["b"], in: scene.journal).commands.contains { $0.hasPrefix("nft ") })
    }

    @Test mutating func `printed commands count only for their hosts, and only for some hours`() throws {
        try scene.add("a_db")
        var journal = scene.journal
        #expect(!HostCleanup(of: ["a"], in: journal).wasTold(of: ["w1"]))
        journal.recordCleanup(on: ["w1"], for: ["a"], now: 0)
        journal = try MoveJournal(reading: Array(journal.json.utf8))
        journal.forgetOldCleanups(now: 3600 * 1_000_000_000)
        #expect(HostCleanup(of: ["a"], in: journal).wasTold(of: ["w1"]))
        #expect(!HostCleanup(of: ["a"], in: journal).wasTold(of: ["m1", "w1"]))
        journal.forgetOldCleanups(now: 7 * 3600 * 1_000_000_000)
        #expect(!HostCleanup(of: ["a"], in: journal).wasTold(of: ["w1"]))
    }

    @Test mutating func `only the cluster's containers and networks of the stacks are leftovers`() throws {
        try scene.add("a_db", networks: ["back"])
        let label = "com.docker.swarm.service.name"
        let containers = try [
            #"{"Names": ["/ours"], "Labels": {"conclave.task": "t", "\#(label)": "a_db"}}"#,
            #"{"Names": ["/swarms"], "Labels": {"\#(label)": "a_db"}}"#,
            #"{"Names": ["/other"], "Labels": {"conclave.task": "t", "\#(label)": "b_db"}}"#,
        ].map { try JSON.read($0) }
        let networks: [JSON] = [
            ["Name": "back", "Labels": ["conclave.network": "back"]], ["Name": "back"],
            ["Name": "public", "Labels": ["conclave.network": "public"]],
        ]
        let left = HostCleanup(of: ["a"], in: scene.journal).findLeftovers(containers: containers, networks: networks)
        #expect(left == ["container ours", "network back"])
    }
}
