/// A span of time for a sentence, in its largest unit: `3 days`, `59 minutes`.
package func roughSpan(seconds: UInt64) -> String {
    let units: [(seconds: UInt64, name: String)] = [(86_400, "day"), (3600, "hour"), (60, "minute")]
    let unit = units.first { seconds >= 2 * $0.seconds } ?? (seconds: 1, name: "second")
    return "\(seconds / unit.seconds) \(unit.name)\(seconds == 1 ? "" : "s")"
}
