// The states of nodes and tasks whose host shuts down or restarts.

extension Node {
    package var isShuttingDown: Bool { description?.isShuttingDown == true }

    /// Whether the node's tasks must leave it.
    package var isDrained: Bool { spec?.availability == .drain || isShuttingDown }

    /// Whether new tasks may be placed on the node.
    package var takesTasks: Bool { status?.state == .ready && spec?.availability == .active && !isShuttingDown }
}

extension TaskStatus {
    /// Whether the program had started, and its host's shutdown or crash ended it. Its exit code then means nothing.
    package var endedWithHost: Bool {
        state == .shutdown && (reason == .hostShutDown || reason == .hostRestarted)
    }
}

extension StoredTask {
    /// Whether the task ended with its host, and its restart condition forbids a successor.
    package var isLostWithHost: Bool {
        status?.endedWithHost == true && (spec?.restart ?? RestartPolicy()).condition == .none
    }
}
