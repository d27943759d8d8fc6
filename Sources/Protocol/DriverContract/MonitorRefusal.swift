/// Why a monitor has not counted a heartbeat, although its answer has a status of success.
///
/// The hosted Healthchecks answers `OK (not found)` or `OK (rate limited)` with status 200, for the sake of old clients.
package enum MonitorRefusal: Sendable {
    case unknownCheck, rateLimited, other

    /// A longer answer is a web page, which may have these words for any reason.
    private static let longestAnswerBytes = 512

    /// `nil`: the answer shows no refusal.
    package init?(answer: [UInt8]) {
        guard answer.count <= Self.longestAnswerBytes else { return nil }
        let text = Array(String(decoding: answer, as: UTF8.self).lowercased().filter { !$0.isWhitespace }.utf8)
        func says(_ words: String) -> Bool { text.indices.contains { text[$0...].starts(with: words.utf8) } }
        if says("notfound") {
            self = .unknownCheck
        } else if says("(ratelimited)") {
            self = .rateLimited
        } else if says(#""ok":false"#) {
            self = .other
        } else {
            return nil
        }
    }
}
