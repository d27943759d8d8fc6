import Bytes
import Meanings
import Model
import Testing
import Text
import Wire

@testable import DockerAPI

@Suite struct APICallTests {
    private struct Outcome {
        var status: UInt32 = 0
        var json = JSON.null
        var asked: [Operation] = []
        var message: String { json["message"]?.string ?? "" }
    }

    private func call(
        _ method: String, _ path: String, _ arguments: [(name: String, value: String)] = [], body: JSON = nil,
        scope: APICall.Scope = .host, engine: String = "{}",
        daemon: (Operation) -> Result<Answer?, Failure> = { _ in .success(nil) }
    ) -> Outcome {
        var (request, outcome) = (APIRequest(method, path), Outcome())
        (request.arguments, request.body) = (arguments, body.utf8)
        request.time = Timestamp(seconds: 100)
        let call = APICall(request, scope: scope, host: HostInfo())
        while true {
            switch call.advance() {
            case .ask(.daemon(let operation)):
                outcome.asked.append(operation)
                call.supplyFinding(daemon(operation).map { answer in .daemon(Reply { $0.result = answer }) })
            case .ask(.later): break
            case .ask(.registry): call.supplyFinding(.failure(Failure(.unavailable, "curl: (7) Failed to connect")))
            case .ask: call.supplyFinding(.success(.engine(status: 200, body: Array(engine.utf8))))
            case .answer(let answer):
                if case .json(let status, let json) = answer { (outcome.status, outcome.json) = (status, json) }
                if case .bytes(let status, _, let body) = answer {
                    (outcome.status, outcome.json) = (status, (try? JSON.read(body)) ?? .null)
                }
                return outcome
            }
        }
    }

    @Test func `every prefix from the oldest on is taken, and none`() {
        for prefix in ["", "/v1.24", "/v1.47", "/v1.99"] {
            #expect(call("GET", prefix + "/version").json["ApiVersion"] == "1.47")
        }
        #expect(call("GET", "/v1.23/version").status == 400)
    }

    @Test func `a task's write is refused before the daemon is asked`() {
        let outcome = call("DELETE", "/services/web", scope: .task(TaskID(high: 1, low: 1), hasEngine: true))
        #expect(outcome.status == 403 && outcome.message.contains("--role ROLE") && outcome.asked.isEmpty)
    }

    @Test func `the engine's answers do not depend on a leader`() {
        let scope = APICall.Scope.task(TaskID(high: 1, low: 1), hasEngine: true)
        for (path, answer) in [("/info", #"{"Name":"a"}"#), ("/networks", #"[{"Name":"a"}]"#), ("/networks/a", "{}")] {
            #expect(call("GET", path, scope: scope, engine: answer) { _ in .failure(.notLeader) }.json.text == answer)
        }
        #expect(call("GET", "/services", scope: scope) { _ in .failure(.notLeader) }.status == 503)
    }

    @Test(arguments: [(false, false, 200, 0), (true, false, 400, 0), (true, true, 200, 1)])
    func `a secret takes other data only with its label`(isNew: Bool, rotates: Bool, status: Int, changes: Int) {
        var secret = Secret { $0.meta = Meta { $0.specRevision = Index(7) } }
        secret.spec = SecretSpec { $0.name = "db" }
        let body: JSON = ["Name": "db", "Data": "bmV3", "Labels": rotates ? ["conclave.rotate": "true"] : nil]
        let preview = ChangePreview { $0.objects = isNew ? [PlannedObject { $0.action = "v1 → v2" }] : [] }
        let outcome = call("POST", "/secrets/db/update", [("version", "7")], body: body) { operation in
            guard case .listSecrets = operation else { return .success(.preview(preview)) }
            return .success(.secrets(SecretList { $0.secrets = [ShownSecret { $0.secret = secret }] }))
        }
        #expect(outcome.status == status && outcome.asked.count == 2 + changes)
    }

    @Test(arguments: [true, false])
    func `an update with a bare tag keeps the digest while the registry is away`(isInName: Bool) {
        let digest = "sha256:" + String(repeating: "9", count: 64)
        let container = ContainerSpec { $0.image = isInName ? "app:1@\(digest)" : "app:1" }
        var spec = ServiceSpec { $0.name = "web" }
        spec.task = TaskSpec { $0.container = container }
        var service = Service { $0.spec = spec }
        service.meta = Meta { $0.specRevision = Index(7) }
        service.imageDigest = isInName ? "" : digest
        let list = ServiceList { $0.services = [ShownService { $0.service = service }] }
        let body: JSON = ["Name": "web", "TaskTemplate": ["ContainerSpec": ["Image": "app:1"], "ForceUpdate": 1]]
        var sent: ServiceSpec?
        let outcome = call("POST", "/services/web/update", [("version", "7")], body: body) { operation in
            if case .listServices = operation { return .success(.services(list)) }
            if case .listNetworks = operation { return .success(.networks(NetworkList())) }
            if case .replaceService(let replace) = operation { sent = replace.spec }
            return .success(nil)
        }
        #expect(sent?.task?.container == container)
        #expect(outcome.json["Warnings"]?.array?.first?.string?.contains("keeps its digest") == true)
    }

    @Test func `a body may have a byte order mark, and one in UTF-16 is named`() throws {
        var request = APIRequest("POST", "/configs/create")
        request.body = Array("\u{feff}{}\r\n".utf8)
        #expect(try request.readBody() == [:])
        request.body = [0xff, 0xfe, 0x7b, 0, 0x7d, 0]
        #expect(throws: APIError(400, "invalid JSON: the body is in UTF-16; save it as UTF-8")) {
            try request.readBody()
        }
    }

    @Test func `a list waits for the state of a task that a new leader has not heard of`() {
        var states = [TaskState.assigned, .running]
        let outcome = call("GET", "/containers/json") { _ in
            var task = StoredTask { ($0.meta, $0.desired) = (Meta(), .running) }
            task.status = TaskStatus { $0.state = states.removeFirst() }
            return .success(.tasks(TaskList { $0.tasks = [ShownTask { $0.task = task }] }))
        }
        #expect(outcome.json.array?.count == 1)
    }

    @Test func `base64 may have line ends, and its refusal shows none of it`() {
        #expect(call("POST", "/secrets/create", body: ["Name": "a", "Data": "aGVs\r\nbG8K\n"]).status == 201)
        for (data, place) in [("hunter2!", 7), ("eA==eA==", 2), ("abc", 3)] {
            let outcome = call("POST", "/secrets/create", body: ["Name": "a", "Data": .string(data)])
            #expect(outcome.message == "illegal base64 data at input byte \(place)")
        }
    }

    @Test func `an update of the swarm that does not name the lock keeps it`() {
        var status = ClusterStatus { $0.keys = KeyStatus { $0.autolock = true } }
        status.meta = Meta { $0.specRevision = Index(3) }
        let body: JSON = ["Orchestration": ["TaskHistoryRetentionLimit": 4]]
        let outcome = call("POST", "/swarm/update", [("version", "3")], body: body) { _ in .success(.status(status)) }
        #expect(outcome.asked.last == .changeCluster(ChangeCluster { $0.taskHistory = 4 }))
    }

    @Test func `a network's removal waits for its last tasks`() {
        var left: UInt64 = 3
        let outcome = call("DELETE", "/networks/n") { operation in
            guard case .listNetworks = operation else { return left == 0 ? .success(nil) : .failure(.unexpected) }
            left -= 1
            return .success(.networks(NetworkList { $0.networks = [ShownNetwork { $0.tasks = left }] }))
        }
        #expect(outcome.status == 204)
    }

    @Test func `both forms of filters mean the same, and all labels must match`() throws {
        for text in [#"{"label":["a","b=2"]}"#, #"{"label":{"a":true,"b=2":true}}"#] {
            let filters = try APIFilters(text, known: ["label"])
            let verdicts = ([["a": "", "b": "2"], ["a": "1"], ["a": "", "b": "3"]] as [StringMap]).map {
                filters.admit(labels: $0)
            }
            #expect(verdicts == [true, false, false])
        }
        #expect(call("GET", "/tasks", [("filters", #"{"x":["1"]}"#)]).message == "Invalid filter 'x'")
    }

    @Test func `a pattern finds what a regular expression finds`() throws {
        var generator = SplitMix(seed: 47)
        func text(_ parts: [String]) -> String {
            (0..<Int.random(in: 1...5, using: &generator)).map { _ in parts.randomElement(using: &generator)! }.joined()
        }
        for _ in 0..<500 {
            let pattern = text(["a", "b", "a*", "b?", ".", ".*", #"\."#, "^", "$", "a|b"])
            let name = text(["a", "b", "."])
            let expected = try Regex(".*(?:\(pattern)).*").wholeMatch(in: name) != nil
            #expect(NamePattern(pattern)?.isFound(in: name) == expected, "\(pattern) in \(name)")
        }
    }
}
