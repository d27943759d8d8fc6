import Client
import Figures
import Linux
import Model
import Seams
import Text
import Wire

/// Asks the daemon, when somebody looks and not more often than the cluster can bear.
final class Observer: SiteSource {
    /// A result that is kept for half a second, or for five times as long as it took to get, up to ten seconds.
    private final class Kept<Value> {
        private var kept: (value: Value, until: ContinuousClock.Instant)?

        func value(_ fetch: () -> Value) -> Value {
            if let kept, .now < kept.until { return kept.value }
            let (begun, value) = (ContinuousClock.now, fetch())
            kept = (value, .now + min(max(.milliseconds(500), (.now - begun) * 5), .seconds(10)))
            return value
        }
    }

    private let client: ClusterClient
    private let statuses = Kept<Reading>()
    private let lists = Kept<Reading>()
    private let overview = Kept<String>()
    private var events = RecentEvents()

    init(host: String) { client = ClusterClient(undialled: host, timeout: .seconds(2)) }

    func readStanding() -> DaemonStanding { statuses.value(fetchStatuses).standing }

    func readCluster() -> Reading { lists.value(fetchLists) }

    func readOverview() -> String {
        overview.value {
            var (reading, tasks) = (readCluster(), [ShownTask]())
            if reading.own?.role == .manager, reading.own?.locked == false {
                attempt(&reading) { reading throws(Failure) in
                    try fetchEvents()
                    guard reading.cluster != nil, case .tasks(let list) = try ask(.listTasks(ListTasks()), reading)
                    else { return }
                    tasks = list.tasks
                }
            }
            return Overview(reading: reading, tasks: tasks, events: events.all, now: client.loop.wallClock).json.text
        }
    }

    private func fetchStatuses() -> Reading {
        var reading = Reading()
        attempt(&reading) { reading throws(Failure) in
            try client.reconnectIfLost()
            let own = try client.localStatus()
            reading.own = own
            // Without a leader the request would only time out.
            guard own.role == .manager, own.counts?.hearsLeader ?? (own.leader != .none) else { return }
            if case .status(let status)? = try client.sendRequest(.getStatus(GetStatus())).result {
                reading.cluster = status
            }
        }
        return reading
    }

    private func fetchLists() -> Reading {
        var reading = statuses.value(fetchStatuses)
        guard reading.own?.role == .manager, reading.own?.locked == false else { return reading }
        let all = ListObjects()
        attempt(&reading) { reading throws(Failure) in
            for operation in [
                Operation.listNodes(all), .listServices(all), .listSecrets(all), .listConfigs(all), .listRollouts(all),
            ] {
                switch try ask(operation, reading) {
                case .nodes(let list)?: reading.nodes = list.nodes
                case .services(let list): reading.services = list.services
                case .secrets(let list): reading.sources += list.secrets.map(SourceSummary.init)
                case .configs(let list): reading.sources += list.configs.map(SourceSummary.init)
                case .rollouts(let list): reading.rollouts = list.rollouts
                default: throw .unexpected
                }
            }
        }
        return reading
    }

    private func fetchEvents() throws(Failure) {
        var watch = WatchEvents()
        (watch.since, watch.until) = (events.lastTime, client.loop.wallClock)
        try client.replies(to: .watchEvents(watch), stale: true, until: client.loop.now + client.timeout) { reply in
            if case .events(let list)? = reply.result { events.append(list.events) }
        }
    }

    private func ask(_ operation: Operation, _ reading: Reading) throws(Failure) -> Answer? {
        try client.sendRequest(operation, stale: reading.cluster == nil).result
    }

    /// Records a failure in the reading, and gives up the connection with whatever is still open on it.
    private func attempt(_ reading: inout Reading, _ body: (inout Reading) throws(Failure) -> Void) {
        do throws(Failure) { try body(&reading) } catch {
            reading.failure = error
            client.connection.closeConnection()
        }
    }
}

/// The last events that are worth a line on the page, newest first.
struct RecentEvents {
    private(set) var all: [ClusterEvent] = []
    /// Where the next watch begins; never zero, which would mean only new events.
    private(set) var lastTime = Timestamp(seconds: 1)

    private static let most = 15

    mutating func append(_ events: [ClusterEvent]) {
        for event in events {
            lastTime = Timestamp(rawValue: event.time.rawValue &+ 1)
            guard event.type != "task" || event.event == "update" && ["failed", "rejected"].contains(event.state) else {
                continue
            }
            // An object that changes again and again shows once.
            if let last = all.first, last.id == event.id, last.event == event.event, last.state == event.state {
                all.removeFirst()
            }
            all = [event] + all.prefix(Self.most - 1)
        }
    }
}
