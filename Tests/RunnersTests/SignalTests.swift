import Glibc
import Model
import Platform
import TestSupport
import Testing

@testable import ProcessRunning
@testable import Supervision

extension RunnerNode {
    /// What a signal does to the task once it has settled: `received`, `unhandled`, or why it is lost. Waits for
    /// `expected`, since a shell blocks all signals for a moment when it forks.
    func forecasts(_ expected: String, for signal: Int32, _ task: TaskLaunch) -> Bool {
        eventually { "\(runner.forecastSignal(signal, to: task.task).effect)".contains(expected) }
    }
}

@Suite(.enabled(if: canSandbox)) struct SignalTests {
    @Test func `a signal is received or lost, as the program's handlers say`() throws {
        let node = try TestNode()
        let task = try node.launch("trap : HUP; trap '' USR1; echo ready; sleep 1000")
        try node.start(task)
        node.waitLog(task, "ready")
        #expect(node.forecasts("received", for: SIGHUP, task) && node.forecasts("received", for: SIGKILL, task))
        #expect(node.forecasts("would end or stop it", for: SIGUSR2, task))
        #expect(node.forecasts("received", for: SIGTERM, task))
        #expect(node.forecasts("the program ignores signal 10", for: SIGUSR1, task))
        #expect(node.forecasts("ignored by default", for: SIGWINCH, task))
        #expect((.zero..<scaled(.seconds(60))).contains(node.runner.forecastSignal(SIGHUP, to: task.task).age))
        #expect(node.runner.programRuns(task.task))
        node.runner.killTask(task.task)
        _ = node.end(task)
        #expect(!node.runner.programRuns(task.task))
        #expect(node.finish(task) == [])
    }

    @Test(arguments: ["signal.sigtimedwait({signal.SIGWINCH}, 1000)", "time.sleep(1000)"])
    func `a signal that the program blocks or waits for is received`(_ wait: String) throws {
        let node = try TestNode()
        let block = "signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGWINCH})"
        let task = try node.launch("exec python3 -uc 'import signal, time; \(block); print(\"ready\"); \(wait)'")
        try node.start(task)
        node.waitLog(task, "ready")
        let pid = try #require(node.pid(task))
        let isAsleep = node.eventually {
            text("/proc/\(pid)/status").map(SignalReceiver.Status.init)?.isAsleep != false
        }
        try #require(isAsleep)
        #expect(node.forecasts("received", for: SIGWINCH, task))
        #expect(node.finish(task) == [])
    }
}
