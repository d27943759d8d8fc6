import Wire

extension TaskStatus {
    /// The status, cut to the size that a node may report for a task: the node may be hostile.
    ///
    /// Texts are truncated. Fields of a newer version are dropped altogether when they are too long.
    package var bounded: TaskStatus {
        var status = self
        status.message = message.abridged
        status.error = error.abridged
        status.folder = folder?.bounded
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

extension Failure {
    /// The failure as a daemon sends or remembers it: a few KiB at most, whatever it quotes.
    package var bounded: Failure { Failure(code, message.abridged, why: why.abridged, try: advice.abridged) }
}

extension String {
    /// The text cut to `Limits.sentenceBytes`. The middle is dropped, since a verdict often follows a long quotation.
    package var abridged: String {
        guard utf8.count > Limits.sentenceBytes else { return self }
        let end = utf8.suffix(Limits.sentenceBytes / 4).drop(while: UTF8.isContinuation)
        let rest = "…" + String(decoding: end, as: UTF8.self)
        return prefix(bytes: Limits.sentenceBytes - rest.utf8.count) + rest
    }

    /// The longest prefix of whole scalars that has at most `count` bytes.
    package func prefix(bytes count: Int) -> String {
        guard utf8.count > count else { return self }
        var left = count
        let scalars = unicodeScalars.prefix { scalar in
            left -= UTF8.width(scalar)
            return left >= 0
        }
        return String(scalars)
    }
}

extension String {
    /// The reason why a task, a check or a hook failed, without the output that follows how its program ended. That
    /// output may quote a secret, so only administrators see it (V1).
    package var withoutProgramOutput: String {
        let parts = split(separator: ":", omittingEmptySubsequences: false)
        let endings: Set<Substring> = ["exit", "signal", "took"]
        let last = parts.firstIndex { !endings.isDisjoint(with: $0.split(separator: " ")) }
        return parts[...(last ?? parts.count - 1)].joined(separator: ":")
    }
}
