import Text

extension String {
    /// An engine's message, cleaned up for display on one line.
    package var asReason: String {
        let end = lastIndex { !$0.isWhitespace }
        return String(end.map { self[...$0] } ?? "").printable.truncated(to: 500)
    }
}
