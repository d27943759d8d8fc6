import Model

/// How far the agent has come with its host's shutdown. Each wait has an end, since engine and managers may be gone.
///
///     notBegun ──hostShutsDown──▶ stopping ──no program lives──▶ reporting ──cleaned and answered──▶ over
enum HostShutdown: Equatable {
    case notBegun
    case stopping(until: Moment)
    case reporting(until: Moment)
    case over

    var deadline: Moment? {
        switch self {
        case .stopping(let end), .reporting(let end): end
        case .notBegun, .over: nil
        }
    }
}

extension Agent {
    /// How long a killed program may take to be reported as ended.
    private static let killingTime = Duration.seconds(10)
    /// Long enough for an election. What is not reported by then is in the tasks' records, for the next boot.
    private static let reportingTime = Duration.seconds(5)

    var isShuttingDown: Bool { shutdown != .notBegun }

    mutating func beginShutdown(at now: Moment, _ effects: inout [Effect]) {
        guard !isShuttingDown else { return }
        description.isShuttingDown = true
        owesDescription = true
        var grace: UInt64 = 0
        for id in order {
            if let held = tasks[id], held.isLive {
                tasks[id]?.endsWithHost = !held.isStopping
                grace = max(grace, held.graceMilliseconds)
            }
            endTask(id, at: now, &effects)
        }
        shutdown = .stopping(until: now + Self.leavingTime + .milliseconds(grace) + Self.killingTime)
    }

    mutating func advanceShutdown(at now: Moment, _ effects: inout [Effect]) {
        if case .stopping(let end) = shutdown, end <= now || !tasks.values.contains(where: \.isLive) {
            shutdown = .reporting(until: now + Self.reportingTime)
        }
        guard case .reporting(let end) = shutdown else { return }
        let isReported = isActive && !owesDescription && reporting == 0
        guard end <= now || isReported && !tasks.values.contains(where: { $0.phase == .cleaning }) else { return }
        shutdown = .over
        effects.append(.releaseHost)
    }
}
