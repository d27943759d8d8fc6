/// The factor of all deadlines: `$CONCLAVE_TIME_SCALE`. `Tools/test` sets it, since its suites run side by side.
private let timeScale: Int = setting("CONCLAVE_TIME_SCALE") { Int($0).flatMap { $0 > 0 ? $0 : nil } } ?? 1

/// How long a test waits for something that takes at most `seconds` on an idle machine.
///
/// A deadline only ends a test that has failed, so a long one costs nothing. A pause, or a wait that is meant to run out,
/// is not scaled.
package func scaled(_ seconds: Double) -> Double { seconds * Double(timeScale) }

/// The same for a `Duration`.
package func scaled(_ duration: Duration) -> Duration { duration * timeScale }
