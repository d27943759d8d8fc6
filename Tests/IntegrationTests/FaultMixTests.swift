import Bytes
import TestSupport
import TestTraits
import Testing

/// Several faults at once on real hosts, beside deploys and rotations; then what the cluster says is held against what
/// is there. `Tools/soak mix` runs it, and `DatabaseTests` is its short case.
@Suite(
    .ownProcess,
    .enabled(
        if: Effort.current == .soak && RealEngine.canRun && DatabaseHosts.programs != nil, "Tools/soak mix runs it"))
struct FaultMixTests {
    private enum Fault: CaseIterable { case partition, engine, daemon, fullRun, powerCut, drain }

    @Test(arguments: Effort.seeds([UInt64(1)]))
    func `what the cluster says is true after a mix of faults`(seed: UInt64) throws {
        let hosts = try DatabaseHosts("mix", ["m1": "docker", "m2": "docker", "m3": "podman"])
        let rig = hosts.rig
        defer { rig.tearDown() }
        var random = SplitMix(seed: seed)
        for round in 1...8 {
            let faults = Array(
                zip(Fault.allCases.shuffled(using: &random), rig.nodes.shuffled(using: &random).prefix(2)))
            let story = "round \(round) of seed \(seed): \(faults.map { "\($0) on \($1)" })"
            print(story)
            for (fault, node) in faults { try cause(fault, on: node, hosts) }
            let witness = try #require(rig.nodes.first { node in !faults.contains { $0.1 == node } })
            // Without a quorum these fail, and the deploy is repeated below.
            let deploy = hosts.nextDeploy("--timeout 10s")
            _ = try rig.run(on: witness, "\(deploy); conclave secret rotate --timeout 10s --detach password")
            try rig.must(on: witness, "sleep \(Int.random(in: 0...25, using: &random))")
            for (fault, node) in faults.sorted(by: { $0.0 != .drain && $1.0 == .drain }) {
                try mend(fault, on: node, hosts)
            }
            try rig.waitFor(1, deploy)
            try rig.waitFor(1, deploy + " --wait")
            try rig.waitFor(1, "! conclave secret rollout ls --format '{{.State}}' | grep -E 'running|monitoring'")
            try rig.waitFor(1, "\(backUpCluster) && conclave status --check")
            try hosts.expectRows(after: story)
            try expectTruth(rig, story)
        }
    }

    private func cause(_ fault: Fault, on node: String, _ hosts: DatabaseHosts) throws {
        switch fault {
        case .partition: try hosts.cutOff(node)
        case .engine: try hosts.rig.engines[node]?.kill()
        case .daemon: try hosts.rig.control("kill", [node])
        case .fullRun: _ = try hosts.rig.run(on: node, "mount -o remount,size=64m /run && cat /dev/zero >/run/fill")
        case .powerCut: try hosts.rig.control("reboot", [node])
        case .drain: _ = try hosts.rig.run(on: node, "conclave node update --timeout 10s --availability drain \(node)")
        }
    }

    private func mend(_ fault: Fault, on node: String, _ hosts: DatabaseHosts) throws {
        switch fault {
        case .partition: try hosts.reconnect(node)
        case .engine: try hosts.rig.engines[node]?.again()
        case .daemon, .powerCut: try hosts.rig.control("daemon", [node])
        case .fullRun: try hosts.rig.must(on: node, "rm /run/fill")
        case .drain: try hosts.rig.waitFor(1, "conclave node update --availability active \(node)")
        }
    }

    /// The tasks that the cluster lists are the engines' containers, all have one password, and no value was rolled back.
    private func expectTruth(_ rig: Rig, _ story: String) throws {
        let list = "conclave stack ps -f desired-state=running --format '{{.Node}}' shop"
        let isTrue = try eventually(within: 90) {
            let said = try rig.must(on: "m1", list).split(separator: "\n")
            return try rig.containers().allSatisfy { node, containers in containers.count == said.count { $0 == node } }
        }
        let containers = try rig.containers()
        #expect(isTrue, "\(story): \(containers)")
        let sums = ["shop_web.1", "shop_web.2"].map { "conclave exec \($0) sha256sum /run/secrets/password" }
        let variable = "conclave exec shop_db.1 sh -c 'printf %s \"$PASSWORD\" | sha256sum'"
        try rig.waitFor(
            1,
            "test $({ \((sums + [variable]).joined(separator: "; ")); } | cut -c 1-64 | uniq -c | xargs | cut -c 1) = 3"
        )
        #expect(try !rig.must(on: "m1", "conclave secret rollout ls").contains("rolled back"), "\(story)")
    }
}
