import Bytes
import Consumers
import ContainerRunning
import Containers
import HTTP
import Model
import Platform
import Text

/// Follows the containers of the node's engine: by its events, and by a list at each connection and now and then.
///
/// Nothing waits for its answers, since an engine may not answer until the plugin has answered a mount.
final class EngineWatch {
    private unowned let runner: GrantRunner
    private var isOn = false
    private var stream: EngineCall?
    private var timer: (any Platform.Timer)?
    private var due = Moment.zero
    private var backoff = Backoff(from: EngineWatch.shortestPause * 2, upTo: .seconds(60))
    private var isListing = false
    private var hasAnswered = false
    /// When the last stream ended: the next one begins with the events since.
    private var streamEnd: Timestamp?
    private var queue: [String] = []
    private var inspecting: Set<String> = []
    /// The containers that will be inspected again in a moment.
    private var undecided: Set<String> = []

    private static let shortestPause = Duration.seconds(1)
    private static let maxInspections = 8

    init(_ runner: GrantRunner) {
        self.runner = runner
    }

    var engine: Engine? { runner.finder.contact?.engine }
    /// Whether the engine has yet to say what it knows.
    var isBehind: Bool {
        !runner.finder.isKnown || runner.finder.reason == nil && (!hasAnswered || !inspecting.isEmpty)
    }
    private var time: any Time { runner.host.time }

    func setWatching(_ isWanted: Bool) {
        guard exchange(&isOn, with: isWanted) != isWanted else { return }
        timer.take()?.cancel()
        stream.take()?.cancel()
        streamEnd = nil
        queue = []
        survey(within: .zero)
    }

    /// A refused start makes no event, and Podman's events can be turned off.
    func surveySoon() { survey(within: Self.shortestPause) }

    private func survey(within delay: Duration) {
        guard isOn, timer == nil || time.now + delay < due else { return }
        timer?.cancel()
        due = time.now + delay
        timer = time.after(delay) { [weak self] in self?.listContainers() }
    }

    private func listContainers() {
        timer = nil
        guard let engine, runner.finder.reason == nil, !isListing else { return surveySoon() }
        if stream == nil { followEvents(of: engine) }
        isListing = true
        // A swarm places no task with a volume on a node whose engine has not loaded the plugin, which this makes it do.
        if runner.options.hasPlugin, !engine.isPodman { engine.requestJSON(HTTPRequest(.get, "volumes")) { _ in } }
        engine.requestJSON(HTTPRequest(.get, "containers", "json", query: [("all", "1")])) { [weak self] answer in
            guard let self else { return }
            isListing = false
            hasAnswered = true
            survey(within: backoff.takePause())
            guard isOn, case .success(let list) = answer else { return }
            let unknown = runner.reader.candidates(in: list).filter {
                !$0.isRunning || runner.liveProcess(of: .container($0.id)) == nil
            }
            inspect(unknown.map(\.id) + runner.demand.waitingContainers)
        }
    }

    // MARK: - Events

    private func followEvents(of engine: Engine) {
        var parser = ContainerEventParser(isPodman: engine.isPodman)
        var filters: JSONObject = ["type": ["container"]]
        if !engine.isPodman { filters["event"] = ["start", "kill", "die", "destroy", "health_status"] }
        // The list may be answered before the stream is open.
        let query = [("since", "\((streamEnd ?? time.wallClock).seconds)"), ("filters", JSON.object(filters).text)]
        let request = HTTPRequest(.get, "events", query: query.map { (name: $0.0, value: $0.1) })
        backoff.reset()
        stream = engine.requestStream(request, silence: nil) { [weak self] event in
            guard let self else { return }
            switch event {
            case .head: streamEnd = nil
            case .drained: break
            case .body(let bytes): for event in parser.parseEvents(bytes.array) { noteEvent(event) }
            case .ended, .failed:
                stream = nil
                streamEnd = streamEnd ?? time.wallClock
                survey(within: Self.shortestPause * 2)
            }
        }
    }

    private func noteEvent(_ event: ContainerEvent) {
        let id = ConsumerID.container(event.id)
        switch event.kind {
        case .started: inspect([event.id])
        case .changed:
            if runner.roll[id] != nil || runner.demand.waitingContainers.contains(event.id) { inspect([event.id]) }
        case .stopping: runner.stepRoll(.stopping(id, event.time))
        case .ended(let crash): runner.stepRoll(.ended(id, crash: crash, event.time))
        }
    }

    // MARK: - Containers

    /// The inspections of one container take turns, so that the last answer is the newest.
    func inspect(_ containers: [String]) {
        guard isOn, let engine else { return }
        for id in containers where !queue.contains(id) { queue.append(id) }
        while inspecting.count < Self.maxInspections, let next = queue.firstIndex(where: { !inspecting.contains($0) }) {
            let id = queue.remove(at: next)
            inspecting.insert(id)
            engine.send(.inspectContainer(id)) { [weak self] in self?.noteInspection(of: id, $0) }
        }
    }

    private func noteInspection(of id: String, _ answer: EngineAnswer) {
        inspecting.remove(id)
        switch answer {
        case .success(let found):
            let seen = runner.reader.state(of: id, inspected: found)
            runner.noteState(seen)
            if runner.roll.awaitsExitCode(after: seen) { inspectLater(id) }
        case .failure(let error) where error.status == 404: runner.noteState(ConsumerState(.container(id), name: id))
        case .failure: survey(within: Self.shortestPause * 5)
        }
        inspect([])
    }

    private func inspectLater(_ id: String) {
        guard undecided.insert(id).inserted else { return }
        time.after(.milliseconds(500)) { [weak self] in
            self?.undecided.remove(id)
            self?.inspect([id])
        }
    }

    /// Starts a container that the engine has given up for lack of its folder, unless its owner has acted since.
    func startRefused(_ id: String) {
        engine?.send(.inspectContainer(id)) { [weak self] answer in
            guard let self else { return }
            let seen = runner.reader.state(of: id, inspected: (try? answer.get()) ?? .null)
            guard seen.awaited != nil else { return inspect([id]) }
            runner.events?.inform("starting \(seen.name), whose granted folder is now available")
            engine?.send(.startContainer(id)) { [weak self] answer in
                if case .failure(let error) = answer {
                    self?.runner.events?.notice("\(seen.name) did not start: \(error)")
                }
                self?.inspect([id])
            }
        }
    }
}
