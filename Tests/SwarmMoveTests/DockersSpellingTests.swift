import Compose
import Model
import SwarmMove
import Testing
import Wire

struct DockersSpellingTests {
    private static let digest = "sha256:" + String(repeating: "a", count: 64)
    private var scene = Scene()

    private func read(_ keys: String) throws -> ServiceSpec {
        var reader = StackReader(StackContext(stack: "a", variables: [:], folder: "/") { _ in .success([]) })
        let text = "services: {web: {network_mode: host, \(keys)}}\nsecrets: {key: {external: true}}"
        return try reader.readStack([StackReader.File(name: "a.yml", text: Array(text.utf8))]).services[0]
    }

    /// The spec that a deploy sends.
    private func deploy(_ keys: String, isAwaited: Bool = false) throws -> (held: ServiceSpec, sent: ServiceSpec) {
        let plan = scene.plan
        var (held, sent) = (try plan.services[0].clusterSpec(on: plan.hosts, isPinned: false), try read(keys))
        held.task?.networks = sent.task?.networks ?? []
        if let image = sent.dockersImage(in: held) { sent.task?.container?.image = image }
        sent.keepDockersSpelling(of: held, isAwaited: isAwaited)
        return (held, sent)
    }

    @Test(arguments: [
        ("image: app, environment: {Z: '1', A: '2'}, secrets: [key]", true),
        ("image: app, environment: {Z: '1', A: '3'}, secrets: [key]", false),
        ("image: app, environment: {Z: '1', A: '2'}, secrets: [{source: key, mode: 0400}]", false),
        ("image: app, environment: {Z: '1', A: '2'}, secrets: [key], x-on-change: restart", false),
        ("image: 'app:2', environment: {Z: '1', A: '2'}, secrets: [key]", false),
    ])
    mutating func `a deploy keeps a moved task only if the file means the same, and its digest while the tag stays`(
        keys: String, isKept: Bool
    ) throws {
        let file = #"{"SecretName": "key", "File": {"Name": "key", "UID": "0", "GID": "0", "Mode": 292}}"#
        try scene.add(
            "a_web", image: "app:latest@\(Self.digest)", container: #""Env": ["A=2", "Z=1"], "Secrets": [\#(file)]"#)
        let (held, sent) = try deploy(keys)
        #expect((sent.task == held.task) == isKept)
        #expect(sent.task?.container?.image == (keys.contains("app:2") ? "app:2" : "app:latest@\(Self.digest)"))
    }

    @Test mutating func `a digest that the file no longer names is given up`() throws {
        try scene.add(
            "a_web", image: "app:1@\(Self.digest)", labels: #""com.docker.stack.image": "app:1@\#(Self.digest)""#)
        #expect(try deploy("image: 'app:1'").sent.task?.container?.image == "app:1")
    }

    @Test mutating func `a completed job runs again only when it changes, or another service awaits it`() throws {
        try scene.add("a_web", state: "complete", spec: #""Mode": {"ReplicatedJob": {"MaxConcurrent": 1}}"#)
        let job = "image: 'app:1', deploy: {mode: replicated-job}"
        let sent = [try deploy(job), try deploy(job + ", command: [again]"), try deploy(job, isAwaited: true)].map(
            \.sent)
        #expect(sent.map(\.replicated?.replicas) == [0, 1, 1])
    }
}
