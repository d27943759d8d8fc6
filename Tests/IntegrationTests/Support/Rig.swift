import Foundation
import TestSupport

/// A cluster on the hosts of `Tools/rig`, each with its own network, firewall and container engine.
///
/// The hosts are at 10.0.0.11, 10.0.0.12 and so on. The host `outside` is their router and their client.
final class Rig: Hosts, @unchecked Sendable {
    /// The address at which the hosts see the client.
    static let client = "203.0.113.7"
    /// Stack files in the shapes of well-known ones, and the files of their image.
    static let stacks = Repository.root.appending(path: "Tests/IntegrationTests/Stacks").path
    private static let tool = Repository.root.appending(path: "Tools/rig").path

    /// Runs the commands and reads the logs; the daemons are started and ended by `control`.
    let cluster: TestCluster
    let nodes: [String]
    let engines: [String: RealEngine]

    /// - Parameters:
    ///   - hosts: each node's name and engine; the names that begin with `m` are managers.
    ///   - flags: for every daemon.
    ///   - isFormed: `false`: the daemons run, but are in no cluster.
    ///   - programs: the folder of another release's programs.
    init(
        _ name: String, _ hosts: KeyValuePairs<String, String>, flags: [String] = [], isFormed: Bool = true,
        programs: String? = nil
    ) throws {
        cluster = try TestCluster(name, below: "/var/tmp")
        nodes = hosts.map(\.key)
        var engines: [String: RealEngine] = [:]
        for (node, kind) in hosts where kind != "none" {
            engines[node] = RealEngine(
                runningIn: cluster.folder(node).path + "/engine", launcher: [Self.tool, "on", cluster.base.path, node])
        }
        self.engines = engines
        do {
            try control("start", hosts.map { "\($0)=\($1)" })
            if let programs { try usePrograms(in: programs) }
            if isFormed {
                try control("form", flags)
            } else {
                for node in nodes { try control("daemon", [node] + flags) }
            }
        } catch {
            tearDown()
            throw error
        }
    }

    /// A manager and two workers with the same kind of engine.
    convenience init(_ name: String, engine kind: String) throws {
        try self.init(name, ["m1": kind, "w1": kind, "w2": kind])
    }

    /// Runs a verb of `Tools/rig` that must succeed.
    func control(_ verb: String, _ arguments: [String] = []) throws {
        let finished = try IntegrationTests.run(
            Self.tool, [verb, cluster.base.path] + arguments, environment: ["CONCLAVE_BIN": productsFolder.path])
        guard finished.code == 0 else { throw TestFailure("Tools/rig \(verb) \(arguments): \(finished.all)") }
    }

    /// Later commands and daemons are the programs in `folder`.
    func usePrograms(in folder: String) throws {
        try "\(folder)\n".write(toFile: "\(cluster.base.path)/programs", atomically: true, encoding: .utf8)
    }

    func tearDown() { try? control("stop") }

    func address(_ node: String) -> String { "10.0.0.\(11 + nodes.firstIndex(of: node)!)" }
    func ipv6Address(_ node: String) -> String { "fd00::\(11 + nodes.firstIndex(of: node)!)" }
}

// MARK: - Commands

extension Rig {
    /// Runs a line of bash on a node or on `outside`; its standard error also goes to `output`.
    func run(on host: String, _ line: String, input: String? = nil) throws -> Finished {
        let shell = ["timeout", "--foreground", "\(scaled(120))", "bash", "-c", "cd /srv; exec 2>&1; \(line)"]
        return try IntegrationTests.run(
            Self.tool, ["on", cluster.base.path, host] + shell, input: input.map { Data($0.utf8) })
    }

    func run(_ host: Int, _ line: String, input: String?) throws -> Finished {
        guard host == Page.laptop else { return try run(on: nodes[host - 1], line, input: input) }
        let account = "setpriv --reuid 65534 --regid 65534 --clear-groups env -i PATH=$PATH HOME=/srv"
        let word = "'\(line.replacing("'", with: #"'\''"#))'"
        return try run(on: "outside", "chown 65534 /srv; \(account) bash -c \(word)", input: input)
    }

    /// Runs a line that must succeed, and returns its output without the last line end.
    @discardableResult
    func must(on host: String, _ line: String) throws -> String {
        let finished = try run(on: host, line)
        guard finished.code == 0 else { throw TestFailure("\(host)$ \(line)\n\(finished.all)\n\(cluster.log(host))") }
        return finished.lines.joined(separator: "\n")
    }

    /// Runs a script that must succeed in a task, and returns its lines.
    func exec(in task: String, _ script: String) throws -> [String] {
        try cluster.must("m1", "exec", task, "sh", "-c", script).components(separatedBy: "\n")
    }
}

// MARK: - Engines

extension Rig {
    /// The IDs of each host's containers, in any state.
    func containers() throws -> [String: [String]] { try engines.mapValues { try $0.containers() } }

    /// The networks of each host that were made for tasks.
    func networks() throws -> [String: [String]] { try engines.mapValues { try $0.networks() } }

    /// Waits until no engine has a container or a network of a task.
    func areEmpty() throws -> Bool {
        try eventually(within: 60) {
            try engines.values.allSatisfy { try $0.containers().isEmpty && $0.networks().isEmpty }
        }
    }

    /// A registry on each host, all at the same address and with the same image, to show which host sent requests.
    func registries(user: String, password: String) throws -> [String: RealRegistry] {
        try engines.mapValues { try RealRegistry($0, user: user, password: password) }
    }
}
