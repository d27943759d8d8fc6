import Model
import Wire

extension TaskStatus {
    /// The status, cut to the size that a node may report for a task: the node may be hostile.
    ///
    /// Texts are truncated. Fields of a newer version are dropped altogether when they are too long.
    package var bounded: TaskStatus {
        var status = self
        status.message = message.abridged
        status.error = error.abridged
        status.recordedFault = recordedFault?.bounded
        status.folder = folder?.bounded
        status.health = health?.outline
        status.loginFindings = loginFindings?.bounded
        status.listeners = listeners.map { Listeners(among: $0.ports) }
        if !nextDigest.isEmpty, !ImageName.isDigest(nextDigest) { status.nextDigest = "" }
        status.nextError = state.hasEnded ? "" : nextError.abridged(to: Limits.sentenceBytes / 2)
        status.volumeNotice = state.hasEnded ? "" : volumeNotice.abridged(to: Limits.sentenceBytes / 2)
        status.containerID = containerID.prefix(bytes: Limits.sentenceBytes)
        status.imageDigest = imageDigest.prefix(bytes: Limits.sentenceBytes)
        // The warning shares the room of unknown fields, among which an earlier version keeps it.
        status.imageWarning = imageWarning.prefix(bytes: Limits.sentenceBytes * 3 / 4)
        if unknown.raw.count + status.imageWarning.utf8.count > Limits.sentenceBytes {
            status.unknown = UnknownFields()
        }
        return status
    }
}

extension HealthCheck {
    /// The check without its command, which may be long or hold a password.
    package var outline: HealthCheck {
        var outline = self
        outline.test = test.prefix(1).map { $0.prefix(bytes: 16) }
        outline.unknown = UnknownFields()
        return outline
    }
}
