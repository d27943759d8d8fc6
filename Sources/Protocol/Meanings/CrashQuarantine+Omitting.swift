import Model

extension CrashQuarantine {
    /// Like `during`, but returns `nil` without running `body` if the work item is skipped.
    package func performUnlessOmitted<Value>(_ workItem: WorkItem, _ body: () -> Value) -> Value? {
        omits(workItem) ? nil : during(workItem, body)
    }
}
