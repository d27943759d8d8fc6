import Containers
import Meanings
import Model
import Testing
import Text

@Suite struct EndTests {
    private let container = TestContainer.running()

    @Test func `a stop signals once, kills after the grace period, and unpauses until the end`() {
        #expect(container.step(.stop(grace: .seconds(5))) == [.signalProgram(2), .startTimer(.grace, .seconds(5))])
        #expect(container.step(.stop(grace: .zero)) == [])
        #expect(container.step(.timerFired(.grace)) == [.killProgram])
        let later = TestContainer.Effect.startTimer(.unpause, .seconds(1))
        #expect(container.step(.killSent(wasAlive: true)) == [later])
        #expect(container.step(.timerFired(.unpause)) == [.send(.unpauseContainer("c1")), later])
        #expect(container.step(.programExited) == [.cancelTimer(.grace), .ask(.inspectContainer("c1"))])
        #expect(container.answer(.state("exited", code: 137)) == [.report(.ended(code: 137, reason: ""))])
        #expect(container.step(.timerFired(.unpause)) == [])
    }

    @Test(arguments: [true, false])
    func `a kill that nobody asked for is looked up in the kernel's log`(isLogged: Bool) {
        container.step(.programExited)
        #expect(container.answer(.state("exited", code: 137)) == [.begin(.findMemoryKill(container: "c1"))])
        let reason = isLogged ? Fault(.outOfMemory, text: "killed: out of memory") : ""
        #expect(container.answer(.success(JSON(isLogged))) == [.report(.ended(code: 137, reason: reason))])
    }

    @Test func `an exit status is awaited for twenty seconds`() {
        container.step(.programExited)
        container.now = Moment(milliseconds: 19_999)
        #expect(container.answer(.state("running")) == [.pause])
        container.now = Moment(milliseconds: 20_000)
        let reason = "the exit status is unknown: the container engine does not answer: silence"
        #expect(
            container.answer(.done, .silence) == [.report(.ended(code: -1, reason: Fault(.engineFailed, text: reason)))]
        )
    }

    @Test func `a container that is being removed has no exit code`() {
        container.step(.programExited)
        #expect(container.answer(.state("removing")) == [.pause])
        #expect(
            container.answer(.done, .refused(404)) == [.report(.ended(code: -1, reason: "the container was removed"))])
    }

    @Test func `a cleanup kills, saves the output, and removes container, record and networks in turn`() {
        let effects = container.step(.cleanUp(noEngine: nil))
        #expect(
            effects == [.cancelTimer(.grace), .closeMountedFiles, .killProgram, .begin(.saveOutput(container: "c1"))])
        #expect(container.step(.cleanUp(noEngine: nil)) == [])
        #expect(container.core.output == .engine(container: "c1", isOver: true))
        #expect(container.answer(.done, .state("exited")) == [.ask(.removeContainer("c1"))])
        #expect(container.core.output == .file)
        #expect(container.answer(.refused(404)) == [.dismissWatchdog, .deleteRecord, .begin(.leaveNetworks)])
        #expect(container.answer(.done) == [.reportCleanUp(failure: nil)])
    }

    @Test func `a refused removal is retried forty times, and the output is saved only once`() {
        container.step(.cleanUp(noEngine: nil))
        for _ in 1...40 { #expect(container.answer(.done, .state("running"), .refused(409)) == [.pause]) }
        #expect(container.answer(.done, .state("running"), .refused(409)) == [.reportCleanUp(failure: "no")])
        #expect(container.step(.cleanUp(noEngine: nil)).last == .ask(.inspectContainer("c1")))
    }

    @Test func `a cleanup fails while the engine is away, and the next one asks for the output again`() {
        #expect(container.step(.cleanUp(noEngine: "none")).last == .reportCleanUp(failure: "none"))
        container.step(.cleanUp(noEngine: nil))
        let failure = "the container engine does not answer: silence"
        #expect(container.answer(.silence, .silence) == [.reportCleanUp(failure: failure)])
        #expect(container.step(.cleanUp(noEngine: nil)).last == .begin(.saveOutput(container: "c1")))
    }

    @Test func `an answer that a cleanup has overtaken does not revive the task`() {
        let starting = TestContainer.starting()
        starting.answer(.done)
        let overtaken = starting.awaited
        starting.step(.cleanUp(noEngine: nil))
        #expect(starting.step(.answered(overtaken, .state("running"))) == [])
    }
}
