import Wire

extension StoredTask {
    package var grantPosition: GrantPosition? {
        kind == .grant ? GrantPosition(grant: workload.name, volume: volume) : nil
    }

    /// `grant:db.NODE`, or `grant:db@VOLUME.NODE`.
    var folderName: String { "\(serviceName)\(volume.isEmpty ? "" : "@")\(volume).\(boundNode.short)" }
}

extension Reaction {
    package static let restartConsumers = "builtin:restart"
}
