import Containers
import Meanings
import Model
import Testing
import Text

@Suite struct StartTests {
    private let found = ContainerLifecycle.Event.programSought(.found(TestContainer.program, hasWatchdog: false))
    private let lostStart = Fault(.engineFailed, text: "the container was never started")

    @Test func `a program is recorded with its image's stop signal before it is reported`() {
        let container = TestContainer.starting()
        #expect(container.answer(.done, .state("running")) == [.findProgram(pid: 7)])
        #expect(container.core.output == .nobody)
        #expect(container.step(found) == [.spawnWatchdog, .watchProgram, .report(.started(pid: 7))])
        let whole = record("boot now", "id c1", "program 7 70", "signal 2", "watchdog 8 80")
        #expect(container.step(.watchdogSpawned(RecordedProcess(pid: 8, startTime: 80))) == [.saveRecord(whole)])
        #expect(container.core.output == .engine(container: "c1", isOver: false))
    }

    @Test func `a refused start fails, and an unanswered one waits for the engine without a timeout`() {
        #expect(TestContainer.starting().answer(.refused(500)) == [.reportRefusedStart("no")])
        let container = TestContainer.starting()
        #expect(container.answer(.silence) == [.ask(.inspectContainer("c1"))])
        container.now = .zero + .seconds(3600)
        #expect(container.answer(.silence) == [.pause])
        #expect(container.answer(.done, .state("created")) == [.report(.failed(reason: lostStart))])
        #expect(lostStart.reason.isOfNode)
    }

    @Test(arguments: [404, 409])
    func `a container that was pruned before its start is no failure of the task`(status: Int) {
        let fault = Fault.pruned(.refused(status: status, "no"))
        #expect(TestContainer.starting().answer(.refused(status)) == [.report(.failed(reason: fault))])
        #expect(fault.reason.isOfNode)
    }

    @Test func `a program that ended before it was found is reported as started and ended`() {
        let container = TestContainer.starting()
        container.answer(.done, .state("running"))
        #expect(container.step(.programSought(.missing)) == [.pause])
        let effects = container.answer(.done, .state("exited", code: 3))
        #expect(effects == [.report(.started(pid: 0)), .report(.ended(code: 3, reason: ""))])
    }

    @Test func `a program that does not see its files is killed`() {
        let container = TestContainer.starting()
        container.answer(.done, .state("running"))
        #expect(
            container.step(.programSought(.wronglyMounted("why"))) == [.killProgram, .report(.failed(reason: "why"))])
    }

    @Test func `a container that is stopped while it starts gets its stop signal once it runs`() {
        let container = TestContainer.starting()
        #expect(container.step(.stop(grace: .seconds(10))) == [.startTimer(.grace, .seconds(10))])
        container.answer(.done, .state("running"))
        #expect(container.step(found).suffix(2) == [.report(.started(pid: 7)), .signalProgram(2)])
        #expect(container.step(.timerFired(.grace)) == [.killProgram])
    }

    @Test func `a container that still starts after its grace period is removed, and killed if it starts anyway`() {
        let container = TestContainer.starting()
        container.step(.stop(grace: .seconds(10)))
        #expect(container.step(.timerFired(.grace)) == [.send(.removeContainer("c1"))])
        container.answer(.done, .state("running"))
        #expect(container.step(found).last == .killProgram)
    }

    @Test func `a recorded program is adopted and stopped without the engine`() {
        let container = TestContainer()
        let effects = container.step(.adopt(record("boot now", "program 7 70", "signal 3"), networks: ["front"]))
        #expect(effects == [.retainNetworks(["front"]), .findRecorded(program: TestContainer.program, watchdog: nil)])
        container.step(.programSought(.found(TestContainer.program, hasWatchdog: true)))
        #expect(container.answer(.done) == [.watchProgram, .report(.started(pid: 7))])
        #expect(container.step(.stop(grace: .zero)).first == .signalProgram(3))
    }

    @Test func `a container without a recorded ID is found by its label`() {
        let container = TestContainer()
        container.step(.adopt(record("boot now"), networks: []))
        #expect(container.answer(.done) == [.ask(.listContainers(label: "conclave.task=\(TestContainer.task)"))])
        #expect(container.answer(.success([["Id": "c9"]])) == [.ask(.inspectContainer("c9"))])
    }

    @Test(arguments: ["program 7 70", ""])
    func `a container of an earlier boot is given up if the engine stays away`(_ program: String) {
        let container = TestContainer()
        #expect(container.step(.adopt(record("boot old", program), networks: [])).last == .begin(.waitForEngineSearch))
        container.answer(.done)
        container.now = .zero + .seconds(20)
        #expect(
            container.answer(.silence) == [
                .report(.failed(reason: Fault(.engineFailed, text: "the container engine does not answer: silence")))
            ])
    }

    @Test(arguments: ["created", "configured", "initialized"])
    func `a program that ran before a reboot has ended, though Podman calls its container new`(status: String) {
        let ran = TestContainer()
        ran.step(.adopt(record("boot old", "id c1", "program 7 70"), networks: []))
        let reason: Fault = "the exit status is unknown: the engine has reset the container, as after a reboot"
        #expect(
            ran.answer(.done, .state(status)) == [.report(.started(pid: 0)), .report(.ended(code: -1, reason: reason))])

        let prepared = TestContainer()
        prepared.step(.adopt(record("boot old", "id c1"), networks: []))
        #expect(prepared.answer(.done, .state(status)) == [.report(.failed(reason: lostStart))])
    }

    @Test func `a task without a record fails after the call that adopts it`() {
        let container = TestContainer()
        #expect(container.step(.adopt(nil, networks: [])).last == .begin(.waitForEndOfTurn))
        #expect(container.answer(.done) == [.report(.failed(reason: "there is no trace of the task on this node"))])
    }
}
