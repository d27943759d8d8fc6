import Model

extension HeldVersion {
    /// The failure of the node that keeps the task from going on; `nil`: there is none.
    package var obstacle: Fault? { error.isEmpty ? nil : fault.flatMap { $0.reason.isOfNode ? $0 : nil } }

    /// Whether the task has refused the version, or failed by it.
    package var hasFailed: Bool { stage == .failed && obstacle == nil }
}
