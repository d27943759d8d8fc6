import Model

extension Handover {
    /// The label that sets how long a service's connections are held.
    package static let label = "conclave.hold-connections"
    /// Without the label. Most clients give up a connection after a minute at the latest.
    package static let usualMilliseconds: UInt64 = 60_000

    package init(_ stage: HandoverStage, until: Timestamp) {
        self.init()
        self.stage = stage
        self.until = until
    }
}

extension Listeners {
    /// From here on the kernel chooses ports at random, so a successor would have others.
    private static let firstRandomPort: UInt32 = 32768
    /// More than a server has; a task may be hostile.
    private static let maxPorts = 32

    /// Keeps those of `found` on which a successor can be expected to listen.
    package init(among found: some Sequence<UInt32>) {
        self.init()
        ports = Array(Set(found).filter { $0 < Self.firstRandomPort }.sorted().prefix(Self.maxPorts))
    }
}

extension StoredTask {
    /// Until when connections are held for this task's position, unless it takes traffic; `nil`: they are not.
    ///
    /// A successor that never began leaves the hold to the next one. One that has crashed ends it.
    package var heldUntil: Timestamp? {
        guard let handover, desired != .remove else { return nil }
        switch handover.stage {
        case .leaving: return desired == .shutdown ? handover.until.unlessZero : nil
        case .arriving: return isActive || status?.neverBegan == true ? handover.until.unlessZero : nil
        default: return nil
        }
    }

    /// Whether the task's node is to report its `Listeners`.
    package var owesListeners: Bool { handover?.stage == .asked || handover?.stage == .leaving }
}
