import Meanings
import Model
import Testing
import Wire

@testable import conclave

private func problem(_ severity: Severity, isAccepted: Bool = false) -> Problem {
    var problem = Problem(.managerUnreachable, .cluster, "manager m3 has not answered for a long time", try: "ssh m3")
    problem.severity = severity
    problem.accepted = isAccepted
    return problem
}

private func leadersStatus(_ problems: [Problem] = []) -> ClusterStatus {
    var status = ClusterStatus()
    status.role = .manager
    status.keys = KeyStatus()
    status.listsProblems = true
    status.recordedProblems = problems
    return status
}

private func verdict(_ status: ClusterStatus, isIncomplete: Bool = false) -> String {
    StatusVerdict(status: status, isIncomplete: isIncomplete).sentence
}

@Test func `the verdict counts the problems that are not accepted`() {
    let accepted = problem(.critical, isAccepted: true)
    #expect(verdict(leadersStatus()) == "Healthy: the cluster has no problems.")
    #expect(
        verdict(leadersStatus([accepted])) == "Healthy: the cluster has no problems except those that were accepted.")
    #expect(verdict(leadersStatus([problem(.warning), accepted])) == "Needs attention: the cluster has 1 problem.")
    #expect(verdict(leadersStatus([problem(.critical)])) == "Needs attention: the cluster has 1 critical problem.")
    var many = leadersStatus([problem(.critical), problem(.warning)])
    many.omittedProblems = 5
    #expect(verdict(many) == "Needs attention: the cluster has at least 2 problems, 1 of them critical.")
}

@Test func `the verdict claims no more than the status covers`() {
    var status = leadersStatus()
    status.keys = nil
    #expect(verdict(status) == "Healthy: this node has no problems.")
    #expect(verdict(status, isIncomplete: true) == "Unknown: the leader has not answered.")
    status.asker = User { $0.permits = [Permit(.view, on: "shop")] }
    #expect(verdict(status) == "Healthy: your part of the cluster has no problems.")
}

@Test func `a problem is wrapped below its code, and can't move the cursor`() throws {
    var shown = problem(.warning)
    shown.advice += "\u{1b}[2J"
    let text = StatusVerdict(status: leadersStatus([shown]), isIncomplete: false)
        .text(width: 44, try session(["status"]))
    #expect(
        text == #"""
            Needs attention: the cluster has 1 problem.

            Warning: manager-unreachable
                manager m3 has not answered for a long
                time
                try: ssh m3\x1b[2J

            """#)
}
