/// A service option that is one text, switch or number in `ProgramSpec`.
///
/// Its row in `all` declares it for the command line, stack files, Docker's API, `inspect`, the store and the engine.
/// Key paths are not `Sendable`, but those of stored properties never change.
package struct PlainOption: @unchecked Sendable {
    package enum Field {
        case text(WritableKeyPath<ProgramSpec, String>)
        case onOff(WritableKeyPath<ProgramSpec, Bool>)
        /// Absent: the runner's default.
        case optionalOnOff(WritableKeyPath<ProgramSpec, Bool?>)
        case size(WritableKeyPath<ProgramSpec, UInt64>)
        case number(WritableKeyPath<ProgramSpec, Int32>, ClosedRange<Int32>)
    }

    /// The option of `service create` and `service update`.
    package struct FlagWords {
        package let name: String
        package var short: Character?
        package let help: String
        package var suggestions: [String] = []
    }

    /// What a deployer's stack must be allowed.
    package enum Need {
        case none
        /// `--root`, for these words, in the specs that match.
        case root(String, when: (TaskSpec) -> Bool)
    }

    package let field: Field
    package var flag: FlagWords?
    package let stackKey: String
    /// The list in a stack file of which `stackKey` is an item; `nil`: it is a key of the service.
    package var stackList: String?
    /// Its name in Docker's `ContainerSpec`.
    package let dockerName: String
    /// The minor version of Docker's API that has added it; `nil`: Swarm lacks it, so a label sets it.
    package var apiMinor: Int? = 0
    /// Its name in a container's `Config`, or else in its `HostConfig`; neither: the runner works it out.
    package var inConfig: String?
    package var inHostConfig: String?
    /// What `inspect` shows for a text that is not set.
    package var shownDefault = ""
    /// The beginning of its line in `service inspect --pretty`; `nil`: Docker's page has a line for it.
    package var title: String?
    /// Its name in the refusal of a host program; `nil`: managers accept it for one.
    package var onlyInContainers: String?
    package let allowance: Need

    /// In the order of Docker's `ContainerSpec`.
    package static let all = [
        PlainOption(
            field: .text(\.hostname), flag: FlagWords(name: "hostname", help: "Host name that the tasks see"),
            stackKey: "hostname", dockerName: "Hostname", allowance: .none),
        PlainOption(
            field: .text(\.directory),
            flag: FlagWords(name: "workdir", short: "w", help: "Working directory of the tasks"),
            stackKey: "working_dir", dockerName: "Dir", inConfig: "WorkingDir", allowance: .none),
        PlainOption(
            field: .text(\.user),
            flag: FlagWords(
                name: "user", short: "u", help: "User to run the tasks as: USER or USER:GROUP, by name or number"),
            stackKey: "user", dockerName: "User", inConfig: "User",
            allowance: .root("a user or group of the host") { $0.container == nil && $0.program?.user ?? "" != "" }),
        PlainOption(
            field: .optionalOnOff(\.usesInit),
            flag: FlagWords(name: "init", help: "Run a small init as process 1, which forwards signals"),
            stackKey: "init",
            dockerName: "Init", apiMinor: 37, inHostConfig: "Init", allowance: .none),
        PlainOption(
            field: .text(\.stopSignal),
            flag: FlagWords(
                name: "stop-signal", help: "Signal that stops a task, such as SIGTERM",
                suggestions: ["SIGHUP", "SIGINT", "SIGKILL", "SIGQUIT", "SIGTERM", "SIGUSR1", "SIGUSR2"]),
            stackKey: "stop_signal", dockerName: "StopSignal", inConfig: "StopSignal", shownDefault: "SIGTERM",
            allowance: .none),
        PlainOption(
            field: .onOff(\.terminal),
            flag: FlagWords(name: "tty", short: "t", help: "Allocate a pseudo-terminal for each task"), stackKey: "tty",
            dockerName: "TTY", inConfig: "Tty", title: "TTY:\t\t", allowance: .none),
        PlainOption(
            field: .onOff(\.openInput), stackKey: "stdin_open", dockerName: "OpenStdin", inConfig: "OpenStdin",
            title: "Open stdin:\t", allowance: .none),
        PlainOption(
            field: .onOff(\.readOnly), flag: FlagWords(name: "read-only", help: "Mount the root file system read-only"),
            stackKey: "read_only", dockerName: "ReadOnly", inHostConfig: "ReadonlyRootfs", title: "Read only:\t",
            allowance: .none),
        PlainOption(
            field: .size(\.shmBytes), flag: FlagWords(name: "shm-size", help: "Size of /dev/shm, such as 256m"),
            stackKey: "shm_size", dockerName: "ShmSize", apiMinor: nil, inHostConfig: "ShmSize", title: "Shm size:\t",
            allowance: .none),
        PlainOption(
            field: .number(\.oomScoreAdjustment, -1000...1000),
            flag: FlagWords(
                name: "oom-score-adj", help: "Tune the host's OOM preferences for the containers, from -1000 to 1000"),
            stackKey: "oom_score_adj", dockerName: "OomScoreAdj", apiMinor: 46, inHostConfig: "OomScoreAdj",
            title: "OOM score adj:\t", onlyInContainers: "an OOM score adjustment",
            allowance: .root("a negative oom_score_adj") { $0.program?.oomScoreAdjustment ?? 0 < 0 }),
        PlainOption(
            field: .onOff(\.forbidsNewPrivileges),
            flag: FlagWords(name: "no-new-privileges", help: "Keep set-user-ID programs from gaining privileges"),
            stackKey: "no-new-privileges", stackList: "security_opt", dockerName: "NoNewPrivileges", apiMinor: nil,
            title: "No new privileges:\t", allowance: .none),
        PlainOption(
            field: .number(\.cpuShares, 0...262_144),
            flag: FlagWords(name: "cpu-shares", help: "Weight of each task when processors are scarce (default 1024)"),
            stackKey: "cpu_shares", dockerName: "CpuShares", apiMinor: nil, inHostConfig: "CpuShares",
            title: "CPU shares:\t", onlyInContainers: "CPU shares", allowance: .none),
        PlainOption(
            field: .text(\.cpuSet),
            flag: FlagWords(name: "cpuset-cpus", help: "Processors that the tasks may use, such as 0-3 or 0,2"),
            stackKey: "cpuset", dockerName: "CpusetCpus", apiMinor: nil, inHostConfig: "CpusetCpus",
            title: "CPU set:\t", onlyInContainers: "a set of processors",
            allowance: .none),
    ]
}

extension PlainOption {
    package func isSet(in program: ProgramSpec) -> Bool { differs(in: program, from: Self.unset) }

    package func differs(in one: ProgramSpec, from other: ProgramSpec) -> Bool {
        // By pointers, since a key path's subscript copies the whole spec.
        func differs<Value: Equatable>(at path: KeyPath<ProgramSpec, Value>) -> Bool {
            unsafe withUnsafePointer(to: one) { one in
                unsafe withUnsafePointer(to: other) {
                    unsafe one.pointer(to: path)!.pointee != $0.pointer(to: path)!.pointee
                }
            }
        }
        return switch field {
        case .text(let path): differs(at: path)
        case .onOff(let path): differs(at: path)
        case .optionalOnOff(let path): differs(at: path)
        case .size(let path): differs(at: path)
        case .number(let path, _): differs(at: path)
        }
    }

    private static let unset = ProgramSpec()
}
