import Meanings
import Model
import Platform
import Wire
import Worker

// MARK: - Resource usage

extension AgentDriver {
    /// The limit on concurrent usage requests, each of which may query the container engine; further ones are refused.
    private static let maxUsages = 256

    package func receiveGetUsage(_ frame: FramedMessage) {
        guard let start: GetUsage = decodeFrame(frame) else { return }
        let stream = frame.stream
        guard usages[stream] == nil else { return endUsage(stream) }
        let task = start.taskID
        usages[stream] = task
        guard usages.count <= Self.maxUsages else {
            return concludeUsage(
                stream, task, Failure(.unavailable, "too many requests for this node's resource usage"))
        }
        guard !start.asksTag else {
            guard let engine else { return concludeUsage(stream, task, TaskUsage()) }
            return engine.hasMoved(start.tag, from: start.imageDigest) { [weak self] hasMoved in
                self?.concludeUsage(stream, task, TaskUsage { $0.tagHasMoved = hasMoved })
            }
        }
        guard agent.task(task)?.phase == .running else {
            return concludeUsage(
                stream, task, Failure(.notFound, "the task is not running on node \(nodeName)"))
        }
        guard !start.asksMounts else {
            return findStaleMounts(of: task) { [weak self] targets in
                self?.concludeUsage(stream, task, TaskUsage { $0.staleMounts = targets })
            }
        }
        runner(of: task).usage(task) { [weak self] result in
            guard let self else { return }
            switch result {
            case .success(var usage):
                usage.clockMilliseconds = environment.time.now.rawValue
                concludeUsage(stream, task, usage)
            case .failure(let error): concludeUsage(stream, task, Failure(.unavailable, "\(error)"))
            }
        }
    }

    /// Ends the stream of an asker that is gone.
    func endUsage(_ stream: UInt32) {
        if usages.removeValue(forKey: stream) != nil { link.closeStream(stream) }
    }

    private func concludeUsage(_ stream: UInt32, _ task: TaskID, _ failure: Failure) {
        concludeUsage(stream, task, TaskUsage { $0.failure = failure.bounded })
    }

    private func concludeUsage(_ stream: UInt32, _ task: TaskID, _ usage: TaskUsage) {
        // By now the stream's number may belong to another request, on another link.
        guard isLinked, usages[stream] == task else { return }
        usages[stream] = nil
        sendLastFrame(.taskUsage, stream: stream, usage)
        link.closeStream(stream)
    }
}
