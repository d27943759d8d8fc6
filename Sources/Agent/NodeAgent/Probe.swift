import Bytes
import Masking
import Meanings
import Model
import Platform
import Worker

extension AgentDriver {
    /// Runs a program inside a task, and kills it after `limit`.
    ///
    /// - Parameter done: called once, with the end of the output. It is one line, except for a health check.
    func runProbe(
        _ launch: ExecLaunch, in id: TaskID, as visit: OpenJudge.Visit, within limit: Duration,
        done: @escaping (Probe.End, MaskedOutput) -> Void
    ) {
        let values = agent.task(id)?.quotableValues
        let tail = visit == .check ? OutputTail(maxBytes: OutputTail.pageBytes) : OutputTail()
        let probe = Probe(time: environment.time, limit: limit, tail: consume tail) { [weak self] end, tail in
            var hidden = values
            // A task that has ended meanwhile has no values any more.
            if let held = self?.agent.task(id), held.isLive { hidden = held.quotableValues.map { $0 + (values ?? []) } }
            let lines = tail.takeOutput(hiding: hidden)
            let output = visit == .check ? lines : lines.oneLine()
            // A command that runs through an engine hangs if the engine does, which is not the task's fault.
            if case .timedOut = end, let fault = self?.engine(of: id)?.fault {
                return done(.unreachable(fault), output)
            }
            done(end, output)
        }
        probe.attachExecution(visitTask(id, launch, as: visit) { event in probe.handleProbeEvent(event) })
    }
}

/// One run of a program inside a task: a health check, a verification or a notice.
final class Probe {
    enum End {
        case exited(Int32)
        /// The program never ran.
        case failed(String)
        /// The program never ran, since the task can't be shown staged files.
        case noView
        case timedOut
        /// The task could not be reached, which is not its fault.
        case unreachable(Fault)
    }

    private var done: ((End, inout OutputTail) -> Void)?
    private var execution: (any Execution)?
    private var timer: (any Platform.Timer)?
    private var tail: OutputTail
    private var hasBegun = false

    fileprivate init(
        time: any Time, limit: Duration, tail: consuming OutputTail, done: @escaping (End, inout OutputTail) -> Void
    ) {
        self.done = done
        self.tail = tail
        timer = time.after(limit) { [weak self] in self?.probeTimedOut() }
    }

    fileprivate func attachExecution(_ execution: any Execution) { if done != nil { self.execution = execution } }

    fileprivate func handleProbeEvent(_ event: ExecEvent) {
        switch event {
        case .started: hasBegun = true
        case .inputDrained: break
        case .output(let bytes), .errorOutput(let bytes):
            if done != nil { tail.appendOutput(bytes) }
            event.wipe()
        case .ended(let code): endProbe(.exited(code))
        case .failed(ExecLaunch.noView, _): endProbe(.noView)
        case .failed(_, let reason): endProbe(.failed(reason))
        case .unreachable(let reason): endProbe(.unreachable(reason))
        }
    }

    private func endProbe(_ end: End) {
        reportEnd(end)
        execution = nil
    }

    private func probeTimedOut() {
        // The execution is kept until its end is reported: a program that is still starting must be killed too.
        execution?.kill()
        reportEnd(hasBegun ? .timedOut : .unreachable(Fault(.hostFailed, text: "the program did not start in time")))
    }

    private func reportEnd(_ end: End) {
        timer?.cancel()
        var tail = exchange(&tail, with: OutputTail())
        done.take()?(end, &tail)
    }
}
