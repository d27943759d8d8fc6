import Wire

extension Failure {
    /// The failure as a daemon sends or remembers it: a few KiB at most, whatever it quotes.
    package var bounded: Failure {
        Failure(code, message.abridged, why: why.abridged, try: advice.abridged)
            .because(recordedReason, subject: subject.abridged)
    }
}

extension String {
    /// The text cut to `Limits.sentenceBytes`. The middle is dropped, since a verdict often follows a long quotation.
    package var abridged: String { abridged(to: Limits.sentenceBytes) }

    package func abridged(to bytes: Int) -> String {
        guard utf8.count > bytes else { return self }
        let end = utf8.suffix(bytes / 4).drop(while: UTF8.isContinuation)
        let rest = "…" + String(decoding: end, as: UTF8.self)
        return prefix(bytes: bytes - rest.utf8.count) + rest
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
