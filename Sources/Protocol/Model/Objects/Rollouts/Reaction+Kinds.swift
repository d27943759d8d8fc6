extension Reaction {
    /// Whether the task is notified of a change.
    package var notifies: Bool { !signal.isEmpty || !command.isEmpty }

    /// The verification that the node carries out by itself.
    package static let certificateCheck = "builtin:certificate"
}
