/// A span of time for a sentence, in its largest unit: `3 days`, `59 minutes`.
package func roughSpan(seconds: UInt64) -> String {
    let units: [(UInt64, String)] = [(86_400, "day"), (3600, "hour"), (60, "minute")]
    let (size, name) = units.first { seconds >= 2 * $0.0 } ?? (1, "second")
    return "\(seconds / size) \(name)\(seconds == 1 ? "" : "s")"
}
