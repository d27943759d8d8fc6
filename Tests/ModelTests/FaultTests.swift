import Meanings
import Model
import Testing
import Wire

struct FaultTests {
    @Test func `a program's output is left out of every interpolation, whatever the text says`() {
        let fault = Fault(text: "the check is unhappy", output: "hunter2")
        #expect("\(fault) \(fault.output) \([fault]) \(fault.prefixed("a: "))".contains("hunter2") == false)
        var status = TaskStatus()
        status.fault = fault
        #expect(status.error == "the check is unhappy: hunter2" && status.fault == fault)
    }

    @Test func `a troubled task is named with its node only if it has one`() {
        #expect(TaskTrouble { ($0.task, $0.node) = ("web.1", "w1") }.taskAndNode == "web.1 on w1")
        #expect(TaskTrouble { $0.task = "web.1" }.taskAndNode == "web.1")
    }

    @Test func `below level 11 the store keeps a command's text as it is, and no fault`() {
        var (progress, rollout) = (RolloutProgress(), Rollout())
        progress.fault = Fault(text: String(repeating: "x", count: 900), output: "out")
        rollout.storeFault(of: progress, earlier: EarlierRules(level: 10))
        #expect(rollout.message == progress.message && rollout.recordedFault == nil)
        rollout.storeFault(of: progress, earlier: EarlierRules(level: 11))
        #expect(rollout.message == progress.message && rollout.recordedFault?.output == "out")
    }

    @Test(arguments: [
        ("verify failed: the container engine does not answer: connect: refused", FaultReason.engineFailed),
        ("verify failed: exit code 1: the container engine does not answer", .verifyFailed),
        ("write /s/note: No space left on device", .diskFailed), ("task: non-zero exit (129)", .hangUp),
        ("while rolling back: on-change failed: exit code 1", .rollbackFailed), ("no such image", .unspecified),
        ("the completed version was asked for again", .askedBack),
    ])
    func `the texts of earlier releases get their reasons`(text: String, reason: FaultReason) {
        #expect(TaskStatus { $0.error = text }.fault?.reason == reason)
    }

    @Test func `an earlier node's description and a task's message are translated`() {
        var description = NodeDescription {
            $0.attributes = ["engine": "/run/docker.sock", "container-unavailable": "away"]
        }
        description.network = NodeNetwork {
            $0.problems = ["port 80/tcp is taken by a program of the host, so service a does not answer there"]
        }
        #expect(
            description.faults.map(\.reason) == [.portRefused, .engineFailed]
                && description.faults[0].subject == "80/tcp")
        #expect(TaskStatus { $0.message = "leaving names and ports" }.reason == .leaving)
    }

    @Test func `the failures that the previous release sends without a reason are understood`() {
        #expect(Failure(.notFound, "volume \"data\" not found").reason == .noSuchObject)
        #expect(Failure(.conflict, "secret 'a' is in use as a seed of: b").reason == .inUse)
        #expect(Failure(.notFound, "plugin \"a\" not found").because(.noSuchDriver).reason == .noSuchDriver)
    }

    @Test func `the messages that earlier stores hold stay as they are`() {
        #expect(
            [StatusReason.hostShutDown, .hostRestarted, .takenBack].map(\.message) == [
                "the node's host was shut down", "the node's host was restarted",
                "taken back from a node that was down",
            ])
    }

    @Test func `accepted problems give way to open ones of their code, and are no warnings`() {
        let all = (1...40).map { Problem(.nodeDown, ProblemObject("node", "n\($0)", id: "\($0)"), "n\($0) is down") }
        var status = ClusterStatus()
        status.addProblems(
            all, acceptances: all.dropLast().map { one in Acceptance { ($0.code, $0.object) = (one.code, one.object) } }
        )
        #expect(status.warnings == ["n40 is down"] && status.problems.count == 32 && status.omittedProblems == 8)
    }
}
