import Bytes
import DockerAPI
import Meanings
import Model
import Text
import Wire

extension FuzzTarget {
    /// A request to the gateway: a method, a path, a body, and a line for each argument. The same bytes are also
    /// divided as a task's connection is.
    static let dockerRequests = FuzzTarget(
        name: "docker-requests", variants: 5,
        seeds: { requests.map { Bytes(utf8: $0) } },
        run: { (input) throws(Broken) in
            let bytes = unsafe Array(input)
            var (whole, halves) = (RequestSplitter(), RequestSplitter())
            let cut =
                halves.splitBytes(Array(bytes[..<(bytes.count / 2)]))
                + halves.splitBytes(Array(bytes[(bytes.count / 2)...]))
            let uncut = whole.splitBytes(bytes)
            try Broken.unless(uncut.flatMap(\.bytes) == cut.flatMap(\.bytes), "a cut changes what is passed on")

            let lines = bytes.split(separator: 10, omittingEmptySubsequences: false).map {
                String(decoding: $0, as: UTF8.self)
            }
            guard lines.count >= 3 else { return }
            var request = APIRequest(lines[0], lines[1])
            (request.body, request.registryAuth) = (Array(lines[2].utf8), lines[2])
            request.arguments = lines[3...].map { line in
                (String(line.prefix { $0 != "=" }), String(line.drop { $0 != "=" }.dropFirst()))
            }
            for scope in [APICall.Scope.host, .task(taskID, hasEngine: false), .task(taskID, hasEngine: true)] {
                try answer(APICall(request, scope: scope, host: HostInfo()), isTask: scope != .host)
            }
        })
}

private let taskID = TaskID(high: 1, low: 1)

private func answer(_ call: APICall, isTask: Bool) throws(Broken) {
    var task = StoredTask { ($0.id, $0.serviceName, $0.slot) = (taskID, "web", 1) }
    task.status = TaskStatus { ($0.state, $0.containerID) = (.running, "abcdef") }
    let service = Service {
        ($0.spec, $0.meta) = (ServiceSpec { $0.name = "web" }, Meta { $0.specRevision = Index(1) })
    }
    let lists: [Answer] = [
        .tasks(TaskList { $0.tasks = [ShownTask { $0.task = task }] }),
        .services(ServiceList { $0.services = [ShownService { $0.service = service }] }),
    ]
    var view = ClusterView()
    view.replacePart(.routes, with: lists.map { list in Reply { $0.result = list } }, at: .zero)
    for _ in 0..<20 {
        switch call.advance() {
        case .ask(.daemon(let operation)):
            try Broken.unless(!isTask || !Request { $0.operation = operation }.isChange, "a task changes the cluster")
            call.supplyFinding(Result { () throws(Failure) in .daemon(try view.reply(to: operation)) })
        case .ask(.engine), .ask(.registry): call.supplyFinding(.failure(.notLeader))
        case .answer(.json(let status, let json)):
            return try Broken.unless(status < 400 || json["message"]?.string != nil, "a refusal has no message")
        case .answer, .ask(.later): return
        }
    }
    try Broken.unless(false, "the questions have no end")
}

private let requests = [
    [
        "GET", "/v1.24/tasks", "",
        #"filters={"service":{"web":true},"desired-state":["running"],"_up-to-date":["true"]}"#,
    ],
    [
        "GET", "/containers/json", "", "limit=2",
        #"filters={"name":["^/?w.*\\.1|x$"],"label":["a=b"],"ancestor":["a:1"]}"#,
    ],
    ["GET", "/events", "", "since=1.5", "until=2026-01-01T00:00:00Z", #"filters={"type":["service"]}"#],
    ["GET", "/services/web/logs", "", "stdout=1", "tail=5"],
    ["GET", "/distribution/localhost:5/a:1/json", "eyJ1c2VybmFtZSI6ImEiLCJwYXNzd29yZCI6ImIifQ=="],
    ["POST", "/secrets/create", #"{"Name":"a","Labels":{"a":"b"},"Data":"eA==","Templating":{"Name":"golang"}}"#],
    [
        "POST", "/swarm/update", #"{"Orchestration":{"TaskHistoryRetentionLimit":4},"CAConfig":{"NodeCertExpiry":7}}"#,
        "version=1",
    ],
    ["POST", "/containers/abcd/exec", #"{"Cmd":["sh"],"Tty":true,"ConsoleSize":[30,100]}"#],
    ["GET /info HTTP/1.1\r", "\r", "POST /build HTTP/1.1\r", "Content-Length: 1\r", "\r", "x"],
].map { $0.joined(separator: "\n") }
