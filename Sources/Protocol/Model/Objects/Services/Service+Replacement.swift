import Wire

extension Service {
    /// Whether there is a previous spec and everything that it names still exists.
    package var canRollBack: Bool { previousSpec != nil && !previousUnusable }
}

extension StoredTask {
    /// A migration that has begun runs to its end, whatever a deploy or a rotation changes meanwhile.
    package var isBegunMigration: Bool { isStep && nodeID != .none }
}
