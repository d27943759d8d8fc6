import Model
import Testing
import Wire

@testable import conclave

/// Two managers in touch and one that is not, three nodes in all, every key at epoch 1.
private func settledStatus() -> ClusterStatus {
    var keys = KeyStatus()
    (keys.rootEpoch, keys.payloadEpoch, keys.linkEpoch) = (1, 1, 1)
    (keys.nodes, keys.nodesOnRoot, keys.nodesOnLink) = (3, 3, 3)
    var status = ClusterStatus()
    status.role = .manager
    status.keys = keys
    status.members = ["m1", "m2", "m3"].map { name in
        MemberStatus { ($0.name, $0.voter, $0.leader, $0.reachable) = (name, true, name == "m1", name == "m2") }
    }
    return status
}

@Test func `a root rotation is complete when every node has the new root or is away`() throws {
    var status = settledStatus()
    var progress = KeyProgress([.root], before: try #require(status.keys))
    var step = progress.step(status)
    #expect(step.line == "rotated certificates: 0/3 nodes" && !step.isDone)
    status.keys?.rootEpoch = 2
    status.keys?.nodesOnRoot = 1
    status.keys?.nodesAway = 1
    step = progress.step(status)
    #expect(step.line == "rotated certificates: 1/3 nodes" && !step.isDone)
    status.keys?.nodesOnRoot = 2
    status.keys?.behind = ["m3"]
    step = progress.step(status)
    #expect(step.isDone)
    #expect(progress.absences(status) == ["nodes that are offline are rotated when they return: m3"])
}

@Test func `a key rotation waits for the purge that it caused, and not for later ones`() throws {
    var status = settledStatus()
    var progress = KeyProgress([.payload, .log], before: try #require(status.keys))
    var step = progress.step(status)
    #expect(step.line == "handing the new keys to the managers")
    status.keys?.payloadEpoch = 2
    status.keys?.oldKeys = [KeyEpoch { ($0.kind, $0.epoch) = (.payload, 1) }]
    step = progress.step(status)
    #expect(step.line.hasPrefix("wrapping") && !step.isDone)
    status.keys?.oldKeys = []
    status.keys?.purge = Index(rawValue: 10)
    step = progress.step(status)
    #expect(step.line == "rotated log keys: 0/3 managers" && !step.isDone)
    status.keys?.purge = Index(rawValue: 20)
    for index in 0..<2 { status.members[index].purged = Index(rawValue: 10) }
    step = progress.step(status)
    #expect(step.isDone)
    #expect(progress.absences(status) == ["managers keep their old keys until they return: m3 (unreachable)"])
}

@Test func `a line of progress is written only when it changes`() {
    for (isRedrawn, expected) in [(false, "a\nb\n"), (true, "a\n\u{1B}[1A\u{1B}[2Kb\n")] {
        var written = ""
        var display = ProgressLine(isRedrawn: isRedrawn) { written += $0 }
        for line in ["a", "a", "b"] { display.showLine(line) }
        #expect(written == expected)
    }
}

@Test func `warnings name the managers that are behind, and are empty if none is`() {
    let behind = Array(settledStatus().members.dropFirst())
    #expect(Session.purgeWarning(behind: behind).contains("can still be opened from the disks of m2, m3 (unreachable)"))
    #expect(LockCommands.lockWarning(behind: behind).contains("m2, m3 (unreachable)"))
    #expect(Session.purgeWarning(behind: []).isEmpty && LockCommands.lockWarning(behind: []).isEmpty)
    #expect(!Session.purgeWarning(behind: nil).isEmpty && !LockCommands.lockWarning(behind: nil).isEmpty)
}

@Test func `a promotion is complete with the vote, and a refusal gives its reason`() throws {
    var node = Node { ($0.name, $0.role) = ("w1", .worker) }
    node.spec = NodeSpec { $0.role = .manager }
    let voter = MemberStatus { $0.voter = true }
    #expect(try RoleCommands.missingForPromotion(of: node, members: []) != nil)
    node.role = .manager
    #expect(try RoleCommands.missingForPromotion(of: node, members: [MemberStatus()]) != nil)
    #expect(try RoleCommands.missingForPromotion(of: node, members: [voter]) == nil)
    node.spec?.role = .worker
    node.refusedPromotion = "its version is too old"
    let failure = #expect(throws: Failure.self) { _ = try RoleCommands.missingForPromotion(of: node, members: []) }
    #expect(failure?.why == "its version is too old")
}

@Test func `the problems of ten nodes are shown, and the others are counted`() {
    let failing = ShownNode { ($0.node, $0.problem) = (Node { $0.name = "w1" }, "its clock is wrong") }
    #expect(NodeCommands.problemWarnings([failing, ShownNode()]) == ["w1: its clock is wrong"])
    let warnings = NodeCommands.problemWarnings(Array(repeating: failing, count: 13))
    #expect(warnings.count == 11 && warnings.last == "3 more nodes have problems")
}

@Test func `a limited token needs limits that let a node join, and no rotation`() throws {
    let command = ["swarm", "join-token", "worker"]
    let request = try SwarmCommands.tokenRequest(try session(command + ["--uses", "1"]))
    #expect(SwarmCommands.limits(of: request) == "This token is shown only once; it admits 1 node.")
    for options in [["--uses", "0"], ["--expires", "0s"], ["--approve", "--rotate"]] {
        #expect(throws: Failure.self) { _ = try SwarmCommands.tokenRequest(try session(command + options)) }
    }
}

@Test func `only the settings that an option names are changed`() throws {
    func change(_ options: [String]) throws -> ChangeCluster? {
        try ClusterSettings.change(try session(["swarm", "update"] + options), isNewCluster: false)
    }
    #expect(try change([]) == nil)
    let expected = ChangeCluster { ($0.peerUnlock, $0.certificateSeconds) = (false, 7200) }
    #expect(try change(["--peer-unlock=false", "--cert-expiry", "2h"]) == expected)
    for options in [
        ["--cert-expiry", "0s"], ["--task-history-limit", "0"], ["--passphrase", "--autolock=false"],
        ["--passphrase", "--remove-passphrase"],
    ] {
        #expect(throws: Failure.self) { _ = try change(options) }
    }
}

@Test func `a status shows the keys of a leader, and without one what each member needs`() throws {
    var status = settledStatus()
    status.keys?.purge = Index(rawValue: 5)
    status.keys?.oldKeys = [KeyEpoch { ($0.kind, $0.epoch) = (.link, 1) }]
    status.keys?.linkEpoch = 2
    status.keys?.behind = ["m3"]
    var text = StatusCommands.text(status, try session(["status"]))
    #expect(text.contains("root 1, payload 1, link 2; old link key 1 waits for m3"))
    #expect(text.contains("Unreachable, not purged"))
    status.keys = nil
    status.members[2].need = "start its daemon"
    text = StatusCommands.text(status, try session(["status"]))
    #expect(text.contains("LAST SEEN AT") && text.contains("start its daemon") && !text.contains("Services"))
}
