import Wire

/// Where and how a task sees a secret or a config. `FileTarget` in `proto/model.proto`.
@frozen
public struct FileTarget: Message {
    /// A normalised path below `/run/secrets` or `/run/configs`, or an absolute path if the runner supports it.
    public var name = ""
    /// Decimal; empty: the task's user.
    public var uid = ""
    /// Decimal; empty: the task's group.
    public var gid = ""
    /// Permission bits; 0: the runner's default.
    public var mode: UInt32 = 0
    /// The environment variable that has the content, in place of a file; the other fields are then empty. Level 9.
    /// `*`: each key of the content, a flat JSON object, is a variable. Level 13.
    public var variable = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.string(2, "uid", &uid)
        try coder.string(3, "gid", &gid)
        try coder.uint32(4, "mode", &mode)
        try coder.string(5, "variable", &variable)
        try coder.unknown(&unknown)
    }
}

/// A service's use of a secret. `SecretReference` in `proto/model.proto`.
@frozen
public struct SecretReference: Message {
    public var secretID = SecretID.none
    public var secretName = ""
    public var target: FileTarget?
    /// Pins a version; 0 follows the rollouts.
    public var version: UInt64 = 0
    /// Absent: only the file changes.
    @Boxed public var reaction: Reaction?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "secret_id", &secretID)
        try coder.string(2, "secret_name", &secretName)
        try coder.message(3, "target", &target)
        try coder.uint64(4, "version", &version)
        try coder.message(9, "reaction", &_reaction)
        try coder.unknown(&unknown)
    }
}

/// A service's use of a config. `ConfigReference` in `proto/model.proto`.
@frozen
public struct ConfigReference: Message {
    public var configID = ConfigID.none
    public var configName = ""
    public var target: FileTarget?
    /// Pins a version; 0 follows the rollouts.
    public var version: UInt64 = 0
    /// Absent: only the file changes.
    @Boxed public var reaction: Reaction?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "config_id", &configID)
        try coder.string(2, "config_name", &configName)
        try coder.message(3, "target", &target)
        try coder.uint64(4, "version", &version)
        try coder.message(5, "reaction", &_reaction)
        try coder.unknown(&unknown)
    }
}

/// A mount in a task. `Mount` in `proto/model.proto`.
@frozen
public struct Mount: Message {
    public var type = MountType.unspecified
    /// A path, or a volume's name; empty: a volume without a name.
    public var source = ""
    /// An absolute path in the task.
    public var target = ""
    public var readOnly = false
    /// `rprivate`, `private`, `rshared`, `shared`, `rslave` or `slave`; empty: `rprivate`.
    public var propagation = ""
    /// For a volume: starts empty instead of with the image's files at the target.
    public var noCopy = false
    /// The size of a tmpfs; 0: only the task's limit applies.
    public var sizeBytes: UInt64 = 0
    /// Permission bits of a tmpfs; 0: 01777.
    public var mode: UInt32 = 0
    /// The driver of a new volume; empty: the engine's default.
    public var volumeDriver = ""
    public var volumeOptions = StringMap()
    public var volumeLabels = StringMap()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "type", &type)
        try coder.string(2, "source", &source)
        try coder.string(3, "target", &target)
        try coder.bool(4, "read_only", &readOnly)
        try coder.string(5, "propagation", &propagation)
        try coder.bool(6, "no_copy", &noCopy)
        try coder.uint64(7, "size_bytes", &sizeBytes)
        try coder.uint32(8, "mode", &mode)
        try coder.string(9, "volume_driver", &volumeDriver)
        try coder.map(10, "volume_options", &volumeOptions)
        try coder.map(11, "volume_labels", &volumeLabels)
        try coder.unknown(&unknown)
    }
}

/// The check that decides whether a running task is healthy. `HealthCheck` in `proto/model.proto`.
@frozen
public struct HealthCheck: Message {
    /// `NONE`, or `CMD` and a program with its arguments, or `CMD-SHELL` and a line for a shell. Empty: the image's.
    public var test: [String] = []
    /// The time between two checks; 0: 30 s.
    public var intervalMilliseconds: UInt64 = 0
    /// How long one check may take; 0: 30 s.
    public var timeoutMilliseconds: UInt64 = 0
    /// Failures in a row that make a task unhealthy; 0: 3.
    public var retries: UInt32 = 0
    /// The time after the start during which failures do not count.
    public var startPeriodMilliseconds: UInt64 = 0
    /// The time between checks within the start period; 0: 5 s.
    public var startIntervalMilliseconds: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "test", &test)
        try coder.uint64(2, "interval_ms", &intervalMilliseconds)
        try coder.uint64(3, "timeout_ms", &timeoutMilliseconds)
        try coder.uint32(4, "retries", &retries)
        try coder.uint64(5, "start_period_ms", &startPeriodMilliseconds)
        try coder.uint64(6, "start_interval_ms", &startIntervalMilliseconds)
        try coder.unknown(&unknown)
    }
}

/// A resource limit of a process; -1: unlimited. `Ulimit` in `proto/model.proto`.
@frozen
public struct Ulimit: Message {
    /// As in `setrlimit`, in lowercase and without the prefix: `nofile`.
    public var name = ""
    public var soft: Int64 = 0
    public var hard: Int64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "name", &name)
        try coder.int64(2, "soft", &soft)
        try coder.int64(3, "hard", &hard)
        try coder.unknown(&unknown)
    }
}

/// A task's program and its environment, independent of the runner. `ProgramSpec` in `proto/model.proto`.
@frozen
public struct ProgramSpec: Message {
    /// The program (an absolute path or a name in PATH) and its fixed arguments. For a container: the entry point;
    /// empty: the image's.
    public var command: [String] = []
    /// `NAME=value`.
    public var environment: [String] = []
    /// Working directory.
    public var directory = ""
    /// `uid`, `uid:gid` or a name; empty: the service's own, or the image's.
    public var user = ""
    public var hostname = ""
    /// Empty: SIGTERM, or the image's.
    public var stopSignal = ""
    /// Absent: 10 s.
    public var stopGraceMilliseconds: UInt64?
    public var secrets: [SecretReference] = []
    public var configs: [ConfigReference] = []
    /// The arguments after the command. In a container they replace the image's arguments.
    public var arguments: [String] = []
    /// Supplementary groups of the task's user, by name or number.
    public var groups: [String] = []
    public var terminal = false
    /// Keeps standard input open, although nothing writes to it.
    public var openInput = false
    /// Makes the root file system read-only. For a host process it always is.
    public var readOnly = false
    /// Runs a small init as process 1 that forwards signals; absent: the runner's default.
    public var usesInit: Bool?
    public var mounts: [Mount] = []
    @Boxed public var health: HealthCheck?
    public var ulimits: [Ulimit] = []
    /// Such as `CAP_NET_BIND_SERVICE`, or `ALL`.
    public var capabilitiesAdded: [String] = []
    public var capabilitiesDropped: [String] = []
    /// Extra lines for `/etc/hosts`: `address name`.
    public var hosts: [String] = []
    /// For each secret and config, as far as it has no verification, on-change or time limit of its own. Level 6.
    @Boxed public var reaction: Reaction?
    /// This field and the later ones need level 7.
    public var sysctls = StringMap()
    @Boxed public var dns: DNSConfig?
    public var devices: [Device] = []
    /// The size of `/dev/shm`; 0: the runner's default.
    public var shmBytes: UInt64 = 0
    public var oomScoreAdjustment: Int32 = 0
    /// Derived from `environment` when the spec is stored. Level 9.
    public var variableTemplates: [VariableTemplate] = []
    /// Set-user-ID programs gain no privileges; a host program's never do. This field and the next two need level 12.
    public var forbidsNewPrivileges = false
    /// Its weight when processors are scarce; 0: the engine's default, which is 1024.
    public var cpuShares: Int32 = 0
    /// The processors that it may use, such as `0-3`; empty: all.
    public var cpuSet = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.strings(1, "command", &command)
        try coder.strings(2, "environment", &environment)
        try coder.string(3, "directory", &directory)
        try coder.string(4, "user", &user)
        try coder.string(5, "hostname", &hostname)
        try coder.string(6, "stop_signal", &stopSignal)
        try coder.uint64(7, "stop_grace_ms", &stopGraceMilliseconds)
        try coder.messages(8, "secrets", &secrets)
        try coder.messages(9, "configs", &configs)
        try coder.strings(10, "arguments", &arguments)
        try coder.strings(11, "groups", &groups)
        try coder.bool(12, "terminal", &terminal)
        try coder.bool(13, "open_input", &openInput)
        try coder.bool(14, "read_only", &readOnly)
        try coder.bool(15, "init", &usesInit)
        try coder.messages(16, "mounts", &mounts)
        try coder.message(17, "health", &_health)
        try coder.messages(18, "ulimits", &ulimits)
        try coder.strings(19, "capabilities_added", &capabilitiesAdded)
        try coder.strings(20, "capabilities_dropped", &capabilitiesDropped)
        try coder.strings(21, "hosts", &hosts)
        try coder.message(22, "reaction", &_reaction)
        try coder.map(23, "sysctls", &sysctls)
        try coder.message(24, "dns", &_dns)
        try coder.messages(25, "devices", &devices)
        try coder.uint64(26, "shm_bytes", &shmBytes)
        try coder.int32(27, "oom_score_adjustment", &oomScoreAdjustment)
        try coder.messages(30, "variable_templates", &variableTemplates)
        try coder.bool(31, "forbids_new_privileges", &forbidsNewPrivileges)
        try coder.int32(32, "cpu_shares", &cpuShares)
        try coder.string(33, "cpu_set", &cpuSet)
        try coder.unknown(&unknown)
    }
}
