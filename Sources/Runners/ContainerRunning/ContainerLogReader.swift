import Containers
import DockerJSON
import Meanings
import Model
import Platform
import Supervision

/// One reader of a container's output: from the engine while the container exists, then from the log file.
///
///     waiting ──there──▶ engine ⟲ away, or it ended early
///        └────removed────▶ file ◀──removed──┘
///
/// For a reader that wants only new lines, the existing lines are counted first; otherwise new lines with the same
/// timestamp could not be distinguished from them. A reader that follows from the last lines, or from the middle of a
/// second, may get some lines of that second twice if Podman removes the container during that second or another leader
/// repeats the request.
final class ContainerLogReader: LogReading {
    private let runner: ContainerRunner
    private let launch: TaskLaunch
    /// The query for the engine; the position is kept in the cursor instead.
    private var query: LogQuery
    private let events: (LogEvent) -> Void
    private var source: (any LogReading)?
    private var cursor: LogCursor
    private var isCounting: Bool
    /// Whether the engine's own `tail` is yet to be checked; see `measureLog`.
    private var mayMeasure = true
    /// The next lines that lie before the last ones that were asked for.
    private var linesToSkip = 0
    private let begun: Timestamp
    private var isPaused = false
    private var isStopped = false
    /// The position at which the engine last broke off its output with an error of its own.
    private var brokenAt: UInt64?

    /// The delays between polls for a container that has yet to start, and for an engine that is unavailable.
    private static let pause = Duration.milliseconds(100)
    private static let longPause = Duration.seconds(1)
    /// How far back lines are read again, in nanoseconds, because Podman compares times imprecisely.
    private static let overlap: UInt64 = 1_000_000
    private static let second: UInt64 = 1_000_000_000
    /// How far back existing lines are counted: Podman's timestamps are whole seconds.
    private static let counted = 2 * second

    init(
        _ runner: ContainerRunner, _ launch: TaskLaunch, _ query: LogQuery, events: @escaping (LogEvent) -> Void
    ) {
        self.runner = runner
        self.launch = launch
        self.query = query
        self.events = events
        begun = runner.host.time.wallClock
        cursor = LogCursor(next: query.position ?? 0)
        isCounting = query.follow && query.tail == 0 && query.position == nil
        self.query.position = nil
        if query.position != nil {
            self.query.tail = nil
            self.query.since = .zero
        }
        guard isCounting else { return }
        self.query.tail = nil
        self.query.since = max(query.since, Timestamp(rawValue: begun.rawValue - min(begun.rawValue, Self.counted)))
    }

    func startReading() { chooseSource(after: .zero) }

    func pause() {
        isPaused = true
        source?.pause()
    }

    func resume() {
        isPaused = false
        source?.resume()
    }

    func stopReading() {
        isStopped = true
        source?.stopReading()
        source = nil
    }

    // MARK: - Sources

    private func chooseSource(after delay: Duration) {
        source = nil
        runner.host.time.after(delay) { [weak self] in
            guard let self, !isStopped else { return }
            if let why = launch.spec.logging?.lackOfOutput { return finishReading(.failed(reason: why)) }
            switch runner.output(of: launch.task) {
            case .nobody where query.follow:
                isCounting = false
                query.tail = nil
                chooseSource(after: Self.pause)
            case .nobody: finishReading(.ended)
            case .engine(let id, let isOver): readFromEngine(id, isLast: !isCounting && (isOver || !query.follow))
            case .file: readFile()
            }
        }
    }

    /// The query for the remaining lines.
    private func remainingQuery(follow: Bool) -> LogQuery {
        cursor.beginReplay()
        var rest = query
        rest.follow = follow
        if cursor.next > 0 {
            let again = cursor.time.rawValue
            rest.tail = nil
            rest.since = max(query.since, Timestamp(rawValue: again - min(again, Self.overlap)))
        }
        return rest
    }

    private func readFromEngine(_ container: String, isLast: Bool) {
        guard let engine = runner.engine else { return engineStreamFailed(.unreachable(runner.unavailable ?? "")) }
        if engine.isPodman, mayMeasure, let tail = query.tail, tail > 0 {
            return measureLog(of: container, engine, tail: Int(clamping: tail))
        }
        useSource(
            EngineLogs(engine, container, remainingQuery(follow: !isCounting && !isLast), terminal: terminal) {
                [weak self] event in
                guard let self, !isStopped else { return }
                switch event {
                case .lines(let lines): deliverLines(lines, missed: 0)
                case .ended: isLast ? finishReading(.ended) : engineStreamEnded()
                case .failed(let error): engineStreamFailed(error)
                }
            })
    }

    private var terminal: Bool { launch.spec.program?.terminal ?? false }

    /// Podman's `tail` joins the pieces of a line to the line before, and loses those of the first. So the lines are counted
    /// first, and it is not used for a short log. A mask needs whole lines, and for it a long log is read twice instead.
    private func measureLog(of container: String, _ engine: Engine, tail: Int) {
        var probe = LogQuery()
        if query.isMasked { probe.since = query.since } else { probe.tail = UInt64(tail) + 1 }
        var count = 0
        useSource(
            EngineLogs(engine, container, probe, terminal: terminal) { [weak self] event in
                guard let self, !isStopped else { return }
                switch event {
                case .lines(let lines): count += lines.count
                case .ended:
                    mayMeasure = false
                    if query.isMasked || count <= tail {
                        query.tail = nil
                        linesToSkip = max(0, count - tail)
                    }
                    chooseSource(after: .zero)
                case .failed(let error): engineStreamFailed(error)
                }
            })
    }

    private func engineStreamEnded() {
        chooseSource(after: isCounting ? .zero : Self.pause)
        guard isCounting else { return }
        isCounting = false
        // Gives the reader a position to resume from.
        let beginning = begun.rawValue - begun.rawValue % Self.second
        events(.lines([], missed: 0, next: cursor.next > 0 ? cursor.next : beginning))
    }

    private func engineStreamFailed(_ error: EngineError) {
        // A damaged log fails at the same line whenever it is read.
        let isStuck = error.status == 200 && exchange(&brokenAt, with: cursor.next) == cursor.next
        if error.isMissing {
            chooseSource(after: Self.pause)
        } else if query.follow, !isStuck {
            chooseSource(after: Self.longPause)
        } else {
            finishReading(.failed(reason: "\(error)"))
        }
    }

    private func readFile() {
        guard let file = runner.logFile(launch) else { return finishReading(.ended) }
        let reader = LogReader(runner.host, file, remainingQuery(follow: false), isOver: { true }) {
            [weak self] event in
            guard let self, !isStopped else { return }
            switch event {
            case .lines(let lines, let missed, _): deliverLines(lines, missed: missed)
            case .ended: finishReading(.ended)
            case .failed(let reason): finishReading(.failed(reason: reason))
            }
        }
        useSource(reader)
        reader.startReading()
    }

    private func useSource(_ source: any LogReading) {
        self.source = source
        if isPaused { source.pause() }
    }

    private func deliverLines(_ lines: [LogLine], missed: UInt64) {
        let unseen = lines.filter { cursor.isNew($0) && (!isCounting || $0.time > begun) }
        let new = Array(unseen.dropFirst(linesToSkip))
        linesToSkip -= unseen.count - new.count
        if !new.isEmpty || missed > 0 { events(.lines(new, missed: missed, next: cursor.next)) }
    }

    private func finishReading(_ event: LogEvent) {
        stopReading()
        events(event)
    }
}
