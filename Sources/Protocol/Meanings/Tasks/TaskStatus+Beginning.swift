import Model

extension TaskStatus {
    /// Whether the task has failed, and its program is known never to have run. Such a task has written no data.
    ///
    /// A node that does not know whether the program ran reports the exit code -1. A container whose first process can't
    /// execute the program has an exit code and may have counted as running, so its node marks it with `execFailed`.
    package var neverBegan: Bool {
        guard state == .rejected || state == .failed else { return false }
        return recordedFault?.reason == .execFailed || exitCode == nil && started == .zero
    }
}
