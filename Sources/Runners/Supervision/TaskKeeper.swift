import Model
import Platform

/// A task that its runner keeps until nothing of it is left.
package protocol KeptTask: AnyObject {
    func cleanUp(done: @escaping (Result<Void, SystemError>) -> Void)
}

/// A runner that keeps its tasks by their IDs.
package protocol TaskKeeper: AnyObject {
    associatedtype Kept: KeptTask
    var host: any Host { get }
    var tasks: [TaskID: Kept] { get set }
}

extension TaskKeeper {
    /// Cleans up a task and then forgets it; an unknown task needs no cleanup.
    package func release(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        guard let ended = tasks[task] else {
            host.time.atEndOfTurn { done(.success(())) }
            return
        }
        ended.cleanUp { [weak self] result in
            if case .success = result { self?.tasks[task] = nil }
            done(result)
        }
    }
}
