import Model

/// The facts that a runner learned while it prepared a task.
public struct PreparedTask: Equatable, Sendable {
    /// The engine's ID of the container; empty: no container.
    public var containerID = ""
    /// The image's digest, or the engine's own ID for an image from no registry; empty: no image.
    public var imageDigest = ""
    /// Whether the tag was looked up at the registry and the image fetched, rather than found on the node.
    public var imageFetched = false
    /// Why the tag was not resolved, so that the task runs the image that its node had; empty: no lookup failed.
    public var imageWarning = ""
    /// The health check that the image itself defines.
    public var health: HealthCheck?
    /// Whether the image declares a volume.
    public var hasImageVolume = false
    /// As in `TaskStatus`.
    package var volumeNotice = ""
    /// Whether it has a kept volume that another task of its slot still has.
    package var sharesKeptVolume = false
    /// Whether it has a kept volume or a place, of which the leader must have heard before it starts.
    package var keepsData = false

    public init() {}
}

extension HealthCheck {
    /// Whether there is anything to check.
    public var isOn: Bool { !test.isEmpty && test[0] != "NONE" }

    /// The program that carries the check out, and its arguments.
    package var arguments: [String] {
        test.first == "CMD-SHELL"
            ? ["/bin/sh", "-c", test.dropFirst().joined(separator: " ")] : Array(test.dropFirst())
    }

    /// This check, with unset fields taken from the image's check.
    public func withDefaults(_ image: HealthCheck?) -> HealthCheck {
        guard let image else { return self }
        func given<T: BinaryInteger>(_ mine: T, _ other: T) -> T { mine == 0 ? other : mine }
        var check = self
        if test.isEmpty { check.test = image.test }
        check.intervalMilliseconds = given(intervalMilliseconds, image.intervalMilliseconds)
        check.timeoutMilliseconds = given(timeoutMilliseconds, image.timeoutMilliseconds)
        check.retries = given(retries, image.retries)
        check.startPeriodMilliseconds = given(startPeriodMilliseconds, image.startPeriodMilliseconds)
        check.startIntervalMilliseconds = given(startIntervalMilliseconds, image.startIntervalMilliseconds)
        return check
    }
}
