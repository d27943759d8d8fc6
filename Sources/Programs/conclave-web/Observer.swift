import Client
import Linux
import Meanings
import Metrics
import Model
import Wire

/// Asks the daemon, when somebody looks and not more often than the cluster can bear.
final class Observer: SiteSource {
    /// A result that is kept for half a second, or for five times as long as it took to get, up to ten seconds.
    private final class Kept<Value> {
        private var kept: (value: Value, until: ContinuousClock.Instant)?

        func value(_ fetch: () -> Value) -> Value {
            if let kept, .now < kept.until { return kept.value }
            let begun = ContinuousClock.now
            let value = fetch()
            kept = (value, .now + min(max(.milliseconds(500), (.now - begun) * 5), .seconds(10)))
            return value
        }
    }

    let client: ClusterClient
    private let isOwn: Bool
    private let statuses = Kept<ClusterSample>()
    private let lists = Kept<ClusterSample>()
    private let overview = Kept<Overview>()
    private var events = RecentEvents()
    /// Of the service that was shown last, with the tasks that had ended by then.
    var details: (service: ServiceID, value: ServiceDetails, ended: Set<TaskID>, until: ContinuousClock.Instant)?

    /// - Parameter isOwn: it serves one user's own console, perhaps from afar.
    init(host: String, isOwn: Bool = false) {
        self.isOwn = isOwn
        client = ClusterClient(undialled: host, timeout: .seconds(isOwn ? 5 : 2))
    }

    func readState() -> DaemonState { statuses.value(fetchStatuses).state }

    func readCluster() -> ClusterSample { lists.value(fetchLists) }

    func readOverview() -> Overview {
        overview.value {
            var sample = readCluster()
            var tasks = [ShownTask]()
            if sample.own?.role == .manager, sample.own?.locked == false {
                attempt(&sample) { sample throws(Failure) in
                    try fetchEvents(isRemote: sample.own?.asker != nil)
                    guard sample.cluster != nil, case .tasks(let list) = try ask(.listTasks(ListTasks()), sample)
                    else { return }
                    tasks = list.tasks
                    let folders = ListTasks { $0.grants = sample.grants.compactMap(\.service?.id.description) }
                    // A grant may have been removed since the sample was taken.
                    if !folders.grants.isEmpty, case .tasks(let list)? = try? ask(.listTasks(folders), sample) {
                        tasks += list.tasks
                    }
                }
            }
            return Overview(sample: sample, tasks: tasks, events: events.all, now: client.loop.wallClock, isOwn: isOwn)
        }
    }

    private func fetchStatuses() -> ClusterSample {
        var sample = ClusterSample()
        sample.taken = client.loop.wallClock
        sample.isRemote = isOwn
        attempt(&sample) { sample throws(Failure) in
            try client.reconnectIfLost()
            let own = try client.localStatus()
            sample.own = own
            // A user always gets the leader's status.
            guard own.asker == nil else { return sample.cluster = own }
            // Without a leader the request would only time out.
            guard own.role == .manager, own.counts?.hearsLeader ?? (own.leader != .none) else { return }
            if case .status(let status)? = try client.sendRequest(.getStatus(GetStatus())).result {
                sample.cluster = status
            }
        }
        return sample
    }

    private func fetchLists() -> ClusterSample {
        var sample = statuses.value(fetchStatuses)
        guard sample.own?.role == .manager, sample.own?.locked == false else { return sample }
        let all = ListObjects()
        attempt(&sample) { sample throws(Failure) in
            for operation in [
                Operation.listNodes(all), .listServices(all), .listSecrets(all), .listConfigs(all), .listRollouts(all),
            ] {
                switch try ask(operation, sample) {
                case .nodes(let list)?: sample.nodes = list.nodes
                case .services(let list): sample.services = list.services
                case .secrets(let list): sample.sources += list.secrets.map(SourceSummary.init)
                case .configs(let list): sample.sources += list.configs.map(SourceSummary.init)
                case .rollouts(let list): sample.rollouts = list.rollouts
                default: throw .unexpected
                }
            }
            guard sample.own?.limitingPermits == nil else { return }
            if case .services(let list)? = try ask(.listGrants(all), sample) { sample.grants = list.services }
        }
        return sample
    }

    private func fetchEvents(isRemote: Bool) throws(Failure) {
        var watch = WatchEvents()
        watch.since = events.lastTime
        watch.until = client.loop.wallClock
        let patience = isRemote ? .milliseconds(500) : client.timeout
        do throws(Failure) {
            try client.replies(to: .watchEvents(watch), stale: !isRemote, until: client.loop.now + patience) { reply in
                if case .events(let list)? = reply.result { events.append(list.events) }
            }
        } catch  where isRemote && error.code == .timedOut {
            // This machine's clock is ahead of the manager's. All events so far have come, and the watch must be ended.
            client.connection.closeConnection()
            try client.reconnectIfLost()
        }
    }

    private func ask(_ operation: Operation, _ sample: ClusterSample) throws(Failure) -> Answer? {
        try client.sendRequest(operation, stale: sample.cluster == nil).result
    }

    /// Records a failure in the sample, and gives up the connection with whatever is still open on it.
    private func attempt(_ sample: inout ClusterSample, _ body: (inout ClusterSample) throws(Failure) -> Void) {
        do throws(Failure) { try body(&sample) } catch {
            sample.failure = error
            client.connection.closeConnection()
        }
    }
}

/// The last events that are worth a line on the page, newest first.
struct RecentEvents {
    private(set) var all: [ClusterEvent] = []
    /// Where the next watch begins; never zero, which would mean only new events.
    private(set) var lastTime = Timestamp(seconds: 1)

    private static let maxEvents = 15

    mutating func append(_ events: [ClusterEvent]) {
        for event in events {
            lastTime = Timestamp(rawValue: event.time.rawValue &+ 1)
            guard
                !["task", "folder"].contains(event.type)
                    || event.event == "update" && ["failed", "rejected"].contains(event.state)
            else {
                continue
            }
            // An object that changes again and again shows once.
            if let last = all.first, last.id == event.id, last.event == event.event, last.state == event.state {
                all.removeFirst()
            }
            all = [event] + all.prefix(Self.maxEvents - 1)
        }
    }
}
