import Bytes
import Masking
import Meanings
import Model
import Platform
import Wire
import Worker

/// The last words of ended tasks, which outlive their `DrivenTask`. They are only in memory, with the values hidden.
struct LastOutputs {
    enum Ended {
        /// The log is being read, for those who have asked meanwhile.
        case reading([(LastOutput) -> Void])
        case kept(LastOutput)
    }

    /// The tasks that have ended by themselves, oldest first.
    var ended: [(task: TaskID, state: Ended)] = []

    /// As many as the node keeps logs of.
    static let mostEnded = 64
    static let lines: UInt64 = 20
}

// MARK: - A task's last output

extension AgentDriver {
    package func receiveGetLastOutput(_ frame: FramedMessage) {
        guard let request: GetLastOutput = decodeFrame(frame) else { return }
        let id: TaskID = request.taskID
        let answer: (LastOutput) -> Void = openQuestion(on: frame.stream)
        guard let index = lastOutputs.ended.lastIndex(where: { $0.task == id }) else {
            return readLastOutput(of: id, done: answer)
        }
        switch lastOutputs.ended[index].state {
        case .reading(let waiting): lastOutputs.ended[index].state = .reading(waiting + [answer])
        case .kept(let output): answer(output)
        }
    }

    func noteCheck(_ result: HealthWatch.Result, saying output: MaskedOutput, of id: TaskID) {
        guard agent.task(id)?.isLive == true else { return }
        switch result {
        case .passed: driven[id]?.failedCheck = nil
        case .failed(var fault), .unknown(var fault):
            if !output.shown.isEmpty { fault.output = output.shown }
            driven[id]?.failedCheck = fault
        }
    }

    /// Reads the log of a program that has just ended, while the node still has the values that it must hide there.
    func keepLastOutput(of id: TaskID, code: Int32) {
        defer { driven[id]?.failedCheck = nil }
        guard let held = agent.task(id), held.isLive, held.task.desired <= .running, held.task.kind != .grant,
            code != 0 || driven[id]?.failedCheck != nil || held.task.kind != .job && !held.task.spec.isMeantToEnd
        else { return }
        lastOutputs.ended = lastOutputs.ended.suffix(LastOutputs.mostEnded - 1) + [(id, .reading([]))]
        readLastOutput(of: id) { [weak self] output in
            guard let self, let index = lastOutputs.ended.lastIndex(where: { $0.task == id }),
                case .reading(let waiting) = exchange(&lastOutputs.ended[index].state, with: .kept(output))
            else { return }
            for answer in waiting { answer(output) }
        }
    }

    private func readLastOutput(of id: TaskID, done: @escaping (LastOutput) -> Void) {
        guard let held = agent.task(id), held.isLive else {
            return done(LastOutput(failure: Failure(.notFound, "its node no longer has the task")))
        }
        guard let values = held.quotableValues else {
            return done(
                LastOutput(
                    failure: Failure(.notFound, "its node has forgotten a secret that it would have to mask")))
        }
        var query = LogQuery()
        var tail = OutputTail(maxBytes: OutputTail.pageBytes)
        query.tail = LastOutputs.lines
        let check = driven[id]?.failedCheck
        readLog(of: id, query) { lines in
            for part in lines.flatMap({ [$0.data, Bytes([0x0a])] }) { tail.appendOutput(part) }
            return true
        } done: { failure in
            var output = failure.map { LastOutput(failure: Failure(.unavailable, $0)) } ?? LastOutput()
            output.lines = tail.takeOutput(hiding: values).shown
            output.check = check
            done(output)
        }
    }
}
