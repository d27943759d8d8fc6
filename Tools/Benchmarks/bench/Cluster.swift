import Client
import DaemonTools
import Glibc
import Linux
import Model
import Platform
import Wire

/// Real daemons on this machine, each with its own directories, socket and port; ended and removed by `tearDown`.
final class Cluster {
    /// One daemon, running or not.
    final class Node {
        fileprivate let launcher: DaemonLauncher
        /// The node's host among the cluster's hosts, from 1; `nil`: this machine.
        fileprivate let host: Int?
        fileprivate(set) var process: (any ProcessHandle)?
        fileprivate var connection: ControlConnection?

        fileprivate init(_ launcher: DaemonLauncher, host: Int?) {
            self.launcher = launcher
            self.host = host
        }

        var name: String { launcher.name }
        var folder: String { launcher.folder }
        var socket: String { launcher.socket }
        var address: String { launcher.address }
        var log: String { launcher.log }
    }

    let loop: Loop
    let base: String
    private(set) var nodes: [Node] = []
    /// The hosts that the nodes are spread over in turn; `nil`: all on this machine. Set before the first node starts.
    var hosts: NetworkHosts<Failure>?
    /// The workers' container engine; `nil`: none. Removed with the cluster; set before the first node starts.
    var engine: EngineHost?
    /// The level of the daemons that start from now on.
    var logLevel = "warning"
    /// Further variables of the daemons that start from now on.
    var variables: [String] = []
    /// The daemon to start, which lies beside this program.
    private let program: String

    /// - Parameter parent: the folder in which the cluster's folder is created.
    init(_ loop: Loop, in parent: String, program: String) throws(Failure) {
        self.loop = loop
        self.program = program
        var template = Array("\(parent)/conclave-bench-XXXXXX".utf8CString)
        guard unsafe mkdtemp(&template) != nil else {
            throw Failure(.unspecified, "no folder can be made in \(parent)")
        }
        base = String(decoding: template.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
        // Tasks run as other users, who must be able to reach their own files.
        unsafe chmod(base, 0o755)
    }

    // MARK: - Daemons

    func start(_ name: String) throws(Failure) {
        let node: Node
        if let known = nodes.first(where: { $0.name == name }) {
            node = known
        } else {
            let host = hosts.map { nodes.count % $0.count + 1 }
            let ip = host.flatMap { hosts?.address($0) } ?? "127.0.0.1"
            let namespace = host.flatMap { hosts?.namespace($0) }
            let launcher = DaemonLauncher(name, in: base, address: "\(ip):\(try freePort())", namespace: namespace)
            node = Node(launcher, host: host)
            unsafe mkdir(node.folder, 0o755)
            nodes.append(node)
        }
        let options = ["--log-level", logLevel, "--engine", name.hasPrefix("w") ? engine?.address ?? "none" : "none"]
        do throws(SystemError) {
            node.process = try node.launcher.spawnDaemon(program, options: options, environment: variables, on: loop)
        } catch {
            throw Failure(.unspecified, "\(name) can't be started", why: "\(error)")
        }
        try eventually("\(name) did not come up:\n\(smallFile(node.log))") {
            (try? ControlConnection(self.loop, socket: node.socket).closeConnection()) != nil
        }
    }

    /// Ends a daemon at once, as a crash would; returns when the kernel has taken the signal.
    func kill(_ node: Node) {
        _ = try? node.process?.signal(SIGKILL)
        node.connection = nil
    }

    /// Stops a daemon cleanly, and waits until it has exited.
    func stop(_ node: Node) throws(Failure) {
        _ = try? node.process?.signal(SIGTERM)
        node.connection = nil
        guard awaitEnd(node, .seconds(30)) else { throw Failure(.timedOut, "\(node.name) does not end") }
    }

    /// Takes a node away as `loss` says; returns once that is in effect.
    func lose(_ node: Node, _ loss: Failover.Loss) throws(Failure) {
        switch loss {
        case .killed: kill(node)
        case .stopped: _ = try? node.process?.signal(SIGSTOP)
        case .cut: if let host = node.host { try hosts?.cut(host) }
        }
    }

    /// Brings a lost node back.
    func regain(_ node: Node, _ loss: Failover.Loss) throws(Failure) {
        switch loss {
        case .killed: try restart(node)
        case .stopped: _ = try? node.process?.signal(SIGCONT)
        case .cut: if let host = node.host { try hosts?.heal(host) }
        }
    }

    /// Waits until a daemon that was signalled has exited.
    private func awaitEnd(_ node: Node, _ limit: Duration) -> Bool {
        guard let process = node.process else { return true }
        var isOver = false
        process.onExit { _ in isOver = true }
        guard loop.run(until: { isOver }, limit: limit) else { return false }
        node.process = nil
        return true
    }

    func restart(_ node: Node) throws(Failure) {
        guard awaitEnd(node, .seconds(10)) else { throw Failure(.timedOut, "\(node.name) does not end") }
        try start(node.name)
    }

    private func freePort() throws(Failure) -> UInt16 {
        do throws(SystemError) {
            let listener = try loop.listen(.tcp(host: "127.0.0.1", port: 0), ListenOptions()) { $0.abort() }
            defer { listener.close() }
            if case .tcp(_, let port) = listener.address { return port }
        } catch {
            throw Failure(.unspecified, "no free port", why: "\(error)")
        }
        throw Failure(.unspecified, "no free port")
    }

    /// Ends every daemon and task, and removes all files. Safe at any time, also twice.
    func tearDown() {
        for node in nodes where node.process != nil {
            // A node that leaves stops its tasks cleanly.
            if node.name.hasPrefix("w") {
                _ = try? ask(node, .leaveCluster(LeaveCluster { $0.force = true }), timeout: .seconds(15))
            }
            node.connection?.closeConnection()
            node.connection = nil
        }
        for node in nodes {
            _ = try? node.process?.signal(SIGCONT)
            _ = try? node.process?.signal(SIGTERM)
        }
        for node in nodes where !awaitEnd(node, .seconds(10)) {
            _ = try? node.process?.signal(SIGKILL)
            _ = awaitEnd(node, .seconds(10))
        }
        engine?.tearDown()
        for line in smallFile("/proc/self/mountinfo").split(separator: "\n").reversed() {
            let fields = line.split(separator: " ")
            if fields.count > 4, fields[4].hasPrefix(base + "/") {
                unsafe umount2(String(fields[4]), Int32(MNT_DETACH))
            }
        }
        try? loop.runToEnd(["/bin/rm", "-rf", "--one-file-system", base], limit: .seconds(60))
    }
}

// MARK: - Asking

extension Cluster {
    /// Asks a daemon and waits for its answer.
    @discardableResult
    func ask(_ node: Node, _ operation: Operation, timeout: Duration = .seconds(10)) throws(Failure) -> Reply {
        var answer: Result<Reply, Failure>?
        try connection(to: node).sendRequest(Request(operation, timeout: timeout)) { answer = $0 }
        _ = loop.run(until: { answer != nil }, limit: timeout + .seconds(5))
        guard let answer else { throw Failure(.timedOut, "\(node.name) did not answer") }
        return try answer.get()
    }

    /// The long-lived connection to a daemon, opened on demand.
    func connection(to node: Node) throws(Failure) -> ControlConnection {
        if let connection = node.connection, connection.isOpen { return connection }
        let made = try ControlConnection(loop, socket: node.socket)
        node.connection = made
        return made
    }

    /// Lets the loop run for a while.
    func pause(_ duration: Duration) {
        _ = loop.run(until: { false }, limit: duration)
    }

    /// Waits until `condition` holds, polling at each `interval`; an error counts as not yet.
    func eventually(
        within limit: Duration = .seconds(30), every interval: Duration = .milliseconds(20),
        _ complaint: @autoclosure () -> String, _ condition: () throws -> Bool
    ) throws(Failure) {
        let end = Clock.nanoseconds + limit.milliseconds * 1_000_000
        while true {
            if (try? condition()) == true { return }
            guard Clock.nanoseconds < end else { throw Failure(.timedOut, complaint()) }
            pause(interval)
        }
    }

    func status(_ asked: Node) throws(Failure) -> ClusterStatus {
        guard case .status(let status)? = try ask(asked, .getStatus(GetStatus())).result else {
            throw Failure(.integrity, "no status")
        }
        return status
    }

    /// The tasks of a service, or of all.
    func tasks(_ asked: Node, of service: String? = nil) throws(Failure) -> [StoredTask] {
        var list = ListTasks()
        list.services = service.map { [$0] } ?? []
        guard case .tasks(let tasks)? = try ask(asked, .listTasks(list)).result else {
            throw Failure(.integrity, "no list of tasks")
        }
        return tasks.tasks.compactMap(\.task)
    }

    func leader() throws(Failure) -> Node {
        for asked in nodes where asked.name.hasPrefix("m") && asked.process != nil {
            guard let status = try? status(asked), let member = status.members.first(where: \.leader),
                let node = nodes.first(where: { $0.name == member.name })
            else { continue }
            return node
        }
        throw Failure(.unavailable, "there is no leader")
    }

    func follower() throws(Failure) -> Node {
        let leader = try leader()
        guard let node = nodes.first(where: { $0.name.hasPrefix("m") && $0 !== leader && $0.process != nil }) else {
            throw Failure(.unavailable, "there is no follower")
        }
        return node
    }

    /// Starts `managers` and `workers`, and makes a cluster of them in which all are ready.
    ///
    /// The managers take no tasks, since they are being measured.
    func form(managers: Int, workers: Int = 0) throws(Failure) {
        let names = (1...managers).map { "m\($0)" } + (0..<workers).map { "w\($0 + 1)" }
        for name in names { try start(name) }
        try ask(nodes[0], .initCluster(InitCluster { $0.availability = .drain }), timeout: .seconds(20))
        for node in nodes.dropFirst() { try join(node) }
        try settle(managers: managers, nodes: names.count)
    }

    /// Joins a started node through the first node; the first letter of its name gives its role.
    func join(_ node: Node) throws(Failure) {
        let isManager = node.name.hasPrefix("m")
        let join = try nodes[0].launcher.joinRequest(
            as: isManager ? .manager : .worker, availability: isManager ? .drain : .active
        ) { request throws(Failure) in try ask(nodes[0], request) }
        try ask(node, join, timeout: .seconds(30))
    }

    /// Waits until every manager votes, is reached and has the whole log.
    func settle(managers: Int, nodes count: Int) throws(Failure) {
        try eventually("the cluster did not settle:\n\(nodes.map { smallFile($0.log) }.joined())") {
            let status = try self.status(self.leader())
            return status.nodesReady == UInt64(count)
                && status.members.count { $0.voter && $0.reachable && ($0.leader || $0.match >= status.commit) }
                    == managers
        }
    }
}
