import Model
import Text

extension HealthCheck {
    /// Reads an image's health check, whose durations are in nanoseconds. `nil`: the image defines no test.
    package init?(dockerJSON given: JSON) {
        func milliseconds(_ name: String) -> UInt64 { UInt64(clamping: (given[name]?.integer ?? 0) / 1_000_000) }
        self.init()
        test = (given["Test"]?.array ?? []).compactMap { $0.string }
        guard !test.isEmpty else { return nil }
        intervalMilliseconds = milliseconds("Interval")
        timeoutMilliseconds = milliseconds("Timeout")
        startPeriodMilliseconds = milliseconds("StartPeriod")
        startIntervalMilliseconds = milliseconds("StartInterval")
        retries = UInt32(clamping: given["Retries"]?.integer ?? 0)
    }
}
