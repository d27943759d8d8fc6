import Model

/// The bounds of discovery. A node holds its tasks to them, and the leader holds each node to them.
enum DiscoveryLimits {
    /// Enough for two rounds of all lists at once, beside the watches.
    static let requestsOfTask = 32
    /// One for each client of the task's socket; a socket proxy has several.
    static let watchesOfTask = 16
    /// Half of what a worker's link carries.
    static let requestsOfNode = 128
    /// The leader's rate for all nodes together: a small share of its loop.
    static let bytesPerMillisecond = 16 * 1024
    /// The bytes that the leader sends without a pause: a few pages.
    static let burstBytes = 4 * Page.bytes
    /// The fixed cost of an answer, which is added to its size.
    static let answerBytes = 4 * 1024
    /// How long a node waits for a page. A proxy is better served by its gateway's last view than by a timeout.
    static let pageTimeout = Duration.seconds(3)
    /// Changes are gathered for this long, so that a busy log does not cost a turn of every watcher for each entry.
    static let eventPause = Duration.milliseconds(50)
}

extension Failure {
    package static let discoveryHasNoLeader = Failure(
        .unavailable, "this node has no session with a leader", try: "again in a few seconds")
    static let discoveryIsBusy = Failure(
        .unavailable, "too many requests of this task or its node are under way or unread", try: "again in a second")
    static let statesAreUnknown = Failure(
        .unavailable, "the states of some tasks are not known yet",
        why: "their nodes have not reported to the new leader",
        try: "again in a few seconds")
}

extension Request {
    var isWatch: Bool { if case .watchEvents? = operation { true } else { false } }
}
