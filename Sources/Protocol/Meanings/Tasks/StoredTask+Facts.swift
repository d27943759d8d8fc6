import Model

extension StoredTask {
    /// Whether the task was orphaned once, and counts again since its node returned.
    package var isTakenBack: Bool { state == .assigned && status?.reason == .takenBack }

    /// Whether a failure of one of the two tasks says something about the other.
    package func sharesSpec(with other: StoredTask) -> Bool {
        serviceRevision == other.serviceRevision || spec == other.spec
    }

    /// The image that the task's node fetches; `nil`: the task is a host program.
    public var image: String? { spec?.container.map { ImageName.pinned($0.image, imageDigest) } }
}

extension TaskStatus {
    /// Whether the task's program runs, even if it has not passed its health check yet.
    package var hasProgram: Bool { state == .running || state == .starting && health != nil }
}
