import Wire

extension TaskStatus {
    /// The status with no more in it than a node may say of a task: the node may be hostile.
    ///
    /// Texts are cut. What only a newer version knows goes as a whole when it is too long.
    package var bounded: TaskStatus {
        var status = self
        status.message = message.abridged
        status.error = error.abridged
        status.containerID = containerID.prefix(bytes: Limits.sentenceBytes)
        status.imageDigest = imageDigest.prefix(bytes: Limits.sentenceBytes)
        if unknown.raw.count > Limits.sentenceBytes { status.unknown = UnknownFields() }
        return status
    }
}

extension Failure {
    /// The failure as a daemon sends or remembers it: a few KiB at most, whatever it quotes.
    package var bounded: Failure { Failure(code, message.abridged, why: why.abridged, try: advice.abridged) }
}

extension String {
    /// At most `Limits.sentenceBytes`. The middle goes, since a sentence often gives its verdict after a long quotation.
    package var abridged: String {
        guard utf8.count > Limits.sentenceBytes else { return self }
        let end = utf8.suffix(Limits.sentenceBytes / 4).drop(while: UTF8.isContinuation)
        let rest = "…" + String(decoding: end, as: UTF8.self)
        return prefix(bytes: Limits.sentenceBytes - rest.utf8.count) + rest
    }

    /// Whole scalars from the beginning, at most `count` bytes of them.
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
