import Model
import Text

extension PreparedTask {
    /// Reads the engine's description of the image `name`.
    init(_ image: JSON, _ name: ImageName) {
        self.init()
        let digests = (image["RepoDigests"]?.array ?? []).compactMap { $0.string }
        imageDigest =
            name.digest.map { "\(name.repository)@\($0)" } ?? name.digest(among: digests) ?? image["Id"]?.string ?? ""
        health = image["Config"]?["Healthcheck"].flatMap { HealthCheck($0) }
    }
}

extension HealthCheck {
    /// Reads an image's health check, whose durations are in nanoseconds. `nil`: the image defines no test.
    init?(_ given: JSON) {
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
