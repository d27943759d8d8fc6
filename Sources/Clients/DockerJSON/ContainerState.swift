import Text

/// A container's state as the engine reports it.
package struct ContainerState: Equatable {
    package var id = ""
    /// The PID of the container's process 1 in the engine's own PID namespace; 0: not running.
    package var pid: Int32 = 0
    package var isRunning = false
    /// `created`, `running`, `exited` …
    package var status = ""
    package var exitCode: Int32 = 0
    package var ranOutOfMemory = false
    /// The reason why the container did not start.
    package var error = ""
    /// The stop signal set by the user or the image; empty: TERM.
    package var stopSignal = ""
    /// `NAME=value`, from the image and the service.
    package var environment: [String] = []
    /// Empty: `/`.
    package var directory = ""
    package var hostname = ""

    /// Reads the known fields of a response and ignores the rest.
    package init(dockerJSON answer: JSON) {
        let state = answer["State"]
        id = answer["Id"]?.string ?? ""
        pid = Int32(clamping: state?["Pid"]?.integer ?? 0)
        isRunning = state?["Running"]?.bool ?? false
        status = state?["Status"]?.string ?? ""
        exitCode = Int32(clamping: state?["ExitCode"]?.integer ?? 0)
        ranOutOfMemory = state?["OOMKilled"]?.bool ?? false
        error = (state?["Error"]?.string ?? "").asReason
        environment = answer["Config"]?["Env"]?.array?.compactMap(\.string) ?? []
        directory = answer["Config"]?["WorkingDir"]?.string ?? ""
        hostname = answer["Config"]?["Hostname"]?.string ?? ""
        let signal = answer["Config"]?["StopSignal"]
        stopSignal = signal?.string ?? signal?.integer.map { "\($0)" } ?? ""
    }

    /// Whether the container is in transition: its program's exit status is not known yet, and may never be.
    ///
    /// Podman 5 calls a container that it is stopping `running`, with the exit code 0.
    package var isPassing: Bool { status == "removing" || status == "stopping" || status == "running" && !isRunning }

    /// Whether the container's program was ever started.
    package var hasRun: Bool { status != "created" && status != "initialized" && status != "configured" }
}
