/// What Linux and the sandbox take at a task's start, on any node. Managers check a spec against these.
package enum LaunchLimits {
    /// One argument or variable: `MAX_ARG_STRLEN`, less the final zero.
    package static let wordBytes = (128 << 10) - 1
    /// Arguments and variables with their pointers may take a quarter of the stack's limit, within these bounds.
    package static let executionBytes = (128 << 10)...(6 << 20)
    package static let usualStackBytes: Int64 = 8 << 20
    /// All variables from secrets and configs, each with its name and final zero: the buffer in `Helper/variables.h`.
    package static let hiddenVariablesBytes = 1 << 20
    /// `PATH_MAX`, less the final zero.
    package static let pathBytes = 4095
    /// `PID_MAX_LIMIT`, the most that a control group takes.
    package static let processes: UInt64 = 1 << 22
    /// The most that `fs.nr_open` can be raised to.
    package static let openFiles: Int64 = 2_147_483_584

    // MARK: Host programs

    /// The helper's buffers, in `Helper/drop.h`. A variable counts with its final zero.
    package static let environmentBytes = (256 << 10) - 1
    package static let variables = 4096
    package static let groups = 32
    package static let ulimits = 16
    /// bubblewrap takes 9,000 arguments; the rest are for the sandbox and its mounts.
    package static let commandWords = 8192
    /// The default `PATH` of a task.
    package static let searchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    /// Paths that the sandbox reserves.
    package static let reservedPaths = ["/proc", "/sys", "/dev", "/run/secrets", "/run/configs"]
}
