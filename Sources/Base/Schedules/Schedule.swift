import Text

/// When a job runs: a cron expression, a word such as `@daily`, or `@every` and a duration. `CRON_TZ=ZONE` or `TZ=ZONE`
/// may come first.
///
/// All times are seconds since 1970, within ±2^40.
package struct Schedule: Equatable, Sendable {
    private enum Rule: Equatable {
        case cron(CronExpression)
        case every(seconds: Int64)
    }

    /// The time zone that the text names; empty: none.
    package let zone: String
    private let rule: Rule

    package static let maxBytes = 256

    private static let shorthands: [Substring: Substring] = [
        "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
        "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
    ]

    /// - Throws: the part of the text that is wrong, and why.
    package init(_ text: String) throws(TextError) {
        guard text.utf8.count <= Self.maxBytes else { throw .invalid("it is longer than \(Self.maxBytes) bytes") }
        var words = text.split(whereSeparator: \.isWhitespace)
        if let first = words.first, let prefix = ["CRON_TZ=", "TZ="].first(where: { first.hasPrefix($0) }) {
            zone = String(words.removeFirst().dropFirst(prefix.count))
            guard !zone.isEmpty else { throw .invalid("\(prefix) names no time zone") }
        } else {
            zone = ""
        }
        rule = try Self.readRule(words)
    }

    /// The first time after `time`; `nil`: there is none. An interval counts from `time`.
    package func next(after time: Int64, in zone: ZoneRules) -> Int64? {
        switch rule {
        case .cron(let expression): expression.next(after: time, in: zone)
        case .every(let seconds): time + seconds
        }
    }

    /// Whether the library robfig/cron, which swarm-cronjob uses, may find other days.
    package var differsInRobfig: Bool {
        if case .cron(let expression) = rule { expression.differsInRobfig } else { false }
    }

    /// The time from which the schedule goes on, once a run has begun at `now` for everything that came due after
    /// `time`. An interval keeps its rhythm, however late the run is.
    package func resumption(after time: Int64, at now: Int64) -> Int64 {
        switch rule {
        case .cron: now
        case .every(let seconds): now - (now - time) % seconds
        }
    }

    private static func readRule(_ words: [Substring]) throws(TextError) -> Rule {
        guard let first = words.first, first.hasPrefix("@") else { return .cron(try CronExpression(words)) }
        let word = first.lowercased()[...]
        if word == "@every" {
            guard words.count == 2, let length = try? Moments.read(duration: String(words[1])),
                length >= 1_000_000_000, length % 1_000_000_000 == 0
            else { throw .invalid("@every needs one duration in whole seconds, such as 90s or 1h30m") }
            return .every(seconds: length / 1_000_000_000)
        }
        guard let fields = shorthands[word] else {
            throw .invalid(
                "\(String(first).printable) is not one of @hourly, @daily, @weekly, @monthly, @yearly or @every")
        }
        guard words.count == 1 else { throw .invalid("nothing may follow \(word)") }
        return .cron(try CronExpression(fields.split(separator: " ")))
    }
}
