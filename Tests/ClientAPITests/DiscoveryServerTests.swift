import Admission
import Bytes
import ManagerState
import Meanings
import Model
import Queries
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// The nodes 2 and 3 each run a task with a gateway, and node 4 one without. Channels and tasks have their nodes' numbers.
@Suite final class DiscoveryServerTests {
    private let manager = TestManager()
    private var server: DiscoveryServer
    private var stream: UInt32 = 0

    init() {
        server = DiscoveryServer(at: manager.now)
        manager.commit(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        manager.presences[.m1] = .registered(address: "", nil)
        for number in 2...4 as ClosedRange<UInt64> {
            let node = manager.addNode(UInt8(number)).id
            manager.sessions[node] = number
            manager.presences[node] = .registered(address: "", nil)
            var spec = Self.spec("web\(number)")
            spec.task?.dockerAPI = number == 4 ? .engine : .discover
            var task = StoredTask { ($0.serviceID, $0.slot) = (ServiceID(high: number, low: 0), 1) }
            task.spec = spec.task
            manager.commit(.createService(CreateService { ($0.id, $0.spec) = (task.serviceID, spec) }))
            changeTask(number) { ($0.create, $0.nodeID) = (task, node) }
            manager.observed[TaskID(high: number, low: 0)] = TaskStatus {
                ($0.state, $0.error, $0.message) = (.running, "HIDDEN", "HIDDEN")
            }
        }
    }

    private static func spec(_ name: String) -> ServiceSpec {
        var program = ProgramSpec { ($0.command, $0.environment) = (["/HIDDEN"], ["A=HIDDEN"]) }
        program.health = HealthCheck { $0.test = ["CMD", "HIDDEN"] }
        program.mounts = [Mount { ($0.type, $0.source, $0.target) = (.bind, "/HIDDEN", "/mnt") }]
        var spec = ServiceSpec { ($0.name, $0.replicated) = (name, ReplicatedMode()) }
        spec.labels["traefik.enable"] = "true"
        spec.labels["conclave.verify"] = "HIDDEN"
        spec.task = TaskSpec { $0.program = program }
        return spec
    }

    private func changeTask(_ number: UInt64, _ edit: (inout TaskChange) -> Void) {
        var change = TaskChange(edit)
        change.id = TaskID(high: number, low: 0)
        manager.commit(.changeTasks(ChangeTasks { $0.changes = [change] }))
    }

    private func step(_ event: DiscoveryServer.Event) -> [Reply] {
        server.step(event, manager).compactMap { if case .reply(let reply, _, _) = $0 { reply } else { nil } }
    }

    @discardableResult
    private func ask(_ operation: Operation, node: UInt64 = 2, task: UInt64? = nil) -> [Reply] {
        stream += 1
        let request = Request { ($0.operation, $0.task) = (operation, TaskID(high: task ?? node, low: 0)) }
        return step(.asked(request, on: StreamAddress(channel: node, stream: stream), by: NodeID(high: node, low: 0)))
    }

    private func takeNews() -> [Reply] {
        _ = step(.storeChanged)
        manager.advance(by: DiscoveryLimits.eventPause)
        return step(.wake)
    }

    private func text(_ replies: [Reply]) -> String {
        replies.map { String(decoding: $0.encoded(), as: UTF8.self) }.joined()
    }

    @Test func `answers hold names and services' labels, and nothing of programs, errors, keys or secrets`() {
        var secret = SecretSpec { $0.name = "password" }
        secret.labels["ansible_key"] = "HIDDEN"
        let create = CreateSecret { ($0.id, $0.spec) = (SecretID(high: 1, low: 1), secret) }
        let request = Request { $0.actor = Actor { ($0.kind, $0.host) = (.local, "HIDDEN") } }
        manager.commit(Proposal(.createSecret(create), for: request, at: manager.wallClock), sealed: [1])
        manager.addConfig("page", bytes: 8)
        let expected: [(Operation, String)] = [
            (.listServices(ListObjects()), "traefik.enable"), (.listTasks(ListTasks()), "web3"), (.nodes, "w3"),
            (.listSecrets(ListObjects()), "password"), (.configs(), "page"), (.getStatus(GetStatus()), "192.0.2.2"),
            (.watchEvents(WatchEvents { $0.since = Timestamp(seconds: 1) }), "password"),
        ]
        for (operation, word) in expected {
            let answer = text(ask(operation))
            #expect(answer.contains(word))
            for hidden in ["HIDDEN", "AAAAAAAA", String(repeating: "\u{3}", count: 32)] {
                #expect(!answer.contains(hidden))
            }
        }
    }

    @Test func `a node asks only in its session, for its own tasks that have a gateway`() {
        for replies in [ask(.nodes, task: 3), ask(.nodes, task: 9), ask(.nodes, node: 4), ask(.configs("c"))] {
            #expect(replies.map(\.failure?.code) == [.denied])
        }
        manager.sessions[.m2] = 7
        #expect(ask(.nodes).map(\.failure) == [.discoveryHasNoLeader])
    }

    @Test func `a watch ends with its client, its task or the term`() {
        ask(.watchEvents(WatchEvents()))
        manager.addConfig("first")
        #expect(text(takeNews()).contains("first"))
        _ = step(.cancelled(StreamAddress(channel: 2, stream: stream)))
        manager.addConfig("second")
        #expect(takeNews() == [])
        ask(.watchEvents(WatchEvents()))
        changeTask(2) { $0.status = TaskStatus { $0.state = .failed } }
        #expect(takeNews().map(\.failure?.code) == [.denied])
        ask(.watchEvents(WatchEvents()), node: 3)
        #expect(step(.stopping).map(\.failure) == [.discoveryHasNoLeader])
    }

    @Test func `a greedy node is slowed and bounded, and another waits for one turn`() {
        let replies = (0..<1000).flatMap { _ in ask(.nodes) }
        #expect(replies.count == 1000 - DiscoveryLimits.requestsOfNode)
        #expect(replies.count { $0.failure == nil } <= DiscoveryLimits.burstBytes / DiscoveryLimits.answerBytes)
        ask(.listTasks(ListTasks()), node: 3)
        manager.advance(by: .milliseconds(1))
        #expect(text(Array(step(.wake).prefix(2))).contains("web3"))
    }

    @Test func `a node that does not read is sent no more pages`() {
        manager.backlogs[2] = Backlog(isFull: true)
        #expect(ask(.nodes).map(\.failure) == [.discoveryIsBusy])
    }

    @Test func `a new leader waits for reports, and then gives an unheard task no state`() {
        manager.leadingSince = manager.now
        manager.presences[.m3] = .awaited
        manager.observed[TaskID(high: 3, low: 0)] = nil
        #expect(ask(.listTasks(ListTasks())).map(\.failure) == [.statesAreUnknown])
        manager.advance(by: TaskReports.settlingTime)
        #expect(ask(.listTasks(ListTasks())).flatMap(\.taskStates) == [.running, .unspecified, .running])
    }

    @Test func `a label sets the level, and a wrong one is refused`() throws {
        func admit(_ key: String, _ value: String, _ store: ReplicatedStore) throws -> DockerAPILevel? {
            var spec = Self.spec("new")
            spec.labels[key] = value
            let command = try LabelAdmission(store).admitCommand(.createService(CreateService { $0.spec = spec }))
            return if case .createService(let create) = command { create.spec?.task?.dockerAPI } else { nil }
        }
        let store = manager.store
        #expect(try admit("conclave.docker-api", "discover", store) == .discover)
        #expect(try admit("conclave.drain", "1h", store) == .unspecified)
        #expect(throws: Failure.self) { try admit("conclave.docker-api", "discovr", store) }
        for wrong in ["20", "-1s", "61m"] {
            #expect(throws: Failure.self) { try admit("conclave.drain", wrong, store) }
        }
    }
}

extension Reply {
    var taskStates: [TaskState] {
        if case .tasks(let list)? = result { list.tasks.compactMap(\.task?.status?.state) } else { [] }
    }
}
