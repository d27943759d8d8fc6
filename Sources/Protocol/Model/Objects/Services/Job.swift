import Wire

/// Makes a service a job: each slot or node runs one task to a successful end, in each run. Level 7. `JobSpec` in
/// `proto/model.proto`.
@frozen
public struct JobSpec: Message {
    /// Tasks of a replicated job at a time; 0: all.
    public var maxConcurrent: UInt64 = 0
    /// In cron's syntax; empty: the job runs when it is created or changed.
    public var schedule = ""
    /// Such as `Europe/Berlin`; empty: UTC.
    public var timeZone = ""
    /// A run that is due while the last one goes on is left out.
    public var skipsWhileRunning = false
    /// Set by the manager: the labels `swarm.cronjob.*` made the service a job, and decide its settings.
    public var isFromLabels = false
    /// Its task is never replaced, and the managers remove the job some time after its end. Level 11.
    public var isOneOff = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "max_concurrent", &maxConcurrent)
        try coder.string(2, "schedule", &schedule)
        try coder.string(3, "time_zone", &timeZone)
        try coder.bool(4, "skip_running", &skipsWhileRunning)
        try coder.bool(5, "from_labels", &isFromLabels)
        try coder.bool(6, "is_one_off", &isOneOff)
        try coder.unknown(&unknown)
    }
}

/// A job's latest run. `JobStatus` in `proto/model.proto`.
@frozen
public struct JobStatus: Message {
    /// Counts the runs from 1; 0: none yet.
    public var iteration: UInt64 = 0
    public var started = Timestamp.zero
    /// The schedule has been followed up to this time.
    public var scheduled = Timestamp.zero
    /// When the run of a scheduled job ended; it gets no task after that. 0: it goes on, or the job has no schedule.
    public var ended = Timestamp.zero
    /// Level 12.
    @Boxed public var record: JobRecord?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "iteration", &iteration)
        try coder.uint64(2, "started", &started)
        try coder.uint64(3, "scheduled", &scheduled)
        try coder.uint64(4, "ended", &ended)
        try coder.message(5, "record", &_record)
        try coder.unknown(&unknown)
    }
}

/// How a scheduled job's latest runs have gone, as the leader has decided. `JobRecord` in `proto/model.proto`.
@frozen
public struct JobRecord: Message {
    /// The runs in a row that the next one has stopped.
    public var cutOff: UInt32 = 0
    /// The runs that were skipped for the one that is running.
    public var skipped: UInt32 = 0
    /// How long the last successful run took.
    public var successMilliseconds: UInt64 = 0
    /// When the job was found not to finish; 0: it has succeeded since.
    public var stuckSince = Timestamp.zero
    /// The time of the schedule that was last served.
    public var lastDue = Timestamp.zero
    /// The last time that stood for several times of the schedule.
    public var leaptTo = Timestamp.zero
    /// When the first run since the last success has failed; 0: none has.
    public var failedSince = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "cut_off", &cutOff)
        try coder.uint32(2, "skipped", &skipped)
        try coder.uint64(3, "success_milliseconds", &successMilliseconds)
        try coder.uint64(4, "stuck_since", &stuckSince)
        try coder.uint64(5, "last_due", &lastDue)
        try coder.uint64(6, "leapt_to", &leaptTo)
        try coder.uint64(7, "failed_since", &failedSince)
        try coder.unknown(&unknown)
    }
}
