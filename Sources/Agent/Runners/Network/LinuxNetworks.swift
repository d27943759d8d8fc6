import Bytes
import Glibc
import Model
import NameService
import Networking
import Platform
import Wire

/// Makes this host match the node's `NetworkPlan`, one `NetworkPass` at a time: after each change, and every few seconds.
package final class LinuxNetworks: TaskNetworks {
    package private(set) var description: NodeNetwork
    package private(set) var faults: [Fault] = []

    let host: any Host
    let containers: ContainerRunner
    let folder: String
    let driverUser: UInt32
    let names: NetworkHelper
    let ports: NetworkHelper
    var reconciler: HostReconciler
    var tunnelWatch = TunnelWatch()
    /// What the helpers were last told, and the ports that are known to be ours.
    var toldNames: NameTable?
    var toldPorts: PortRequest?
    var heldPorts: Set<HeldPort> = []

    private var node = NodeID.none
    private var view = NetworkView()
    private var tasks: [NetworkedTask] = []
    /// `nil`: the view or the tasks have changed since it was made.
    private var plan: NetworkPlan?
    private var changes = 0
    /// The tasks that drivers can connect to, by the last pass.
    package private(set) var reached: Set<IPv4Address> = []
    private var changed: () -> Void = {}
    private var waiting: [(task: TaskID, done: (Result<Void, SystemError>) -> Void)] = []
    private var isPassing = false
    private var isPassDue = false
    private var isShut = false
    private var left: (() -> Void)?
    /// When the host last needed anything of ours.
    private var neededAt: Moment

    private static let pause = Duration.seconds(5)
    /// How long links and rules stay without a use, since a task that has failed is soon replaced.
    private static let linger = Duration.seconds(30)

    /// The helpers' folder. While it exists, the host may have links and rules of ours.
    var sharedFolder: String { "\(folder)/shared" }
    private var viewPath: String { "\(folder)/view-\(node)" }
    private var isMade: Bool { (try? host.files.status(sharedFolder)) != nil }

    package init(
        _ support: NetworkSupport, containers: ContainerRunner, driverUser: UInt32, version: String, host: any Host
    ) {
        self.driverUser = driverUser
        self.host = host
        self.containers = containers
        description = support.description
        folder = support.folder
        neededAt = host.time.now
        reconciler = HostReconciler(privateKey: support.privateKey, port: support.description.port)
        func helper(_ verb: String, _ address: String) -> NetworkHelper {
            NetworkHelper(
                [verb, "\(support.folder)/shared", address], recordPath: "\(support.folder)/\(verb).process",
                version: version, host: host)
        }
        names = helper("names", "\(HostNames.ownAddress):\(HostNames.responderPort)")
        ports = helper("ports", "\(HostNames.ownAddress)")
        if description.unavailable.isEmpty { Self.observe(host, into: &description) }
    }

    private static func observe(_ host: any Host, into description: inout NodeNetwork) {
        description.routes = ObservedHost.ownRoutes(inKernelTable: SmallFile.text("/proc/net/route") ?? "")
        // A node's description is bounded.
        description.addresses = Array(host.sockets.addresses().map(\.address).filter { !$0.contains(":") }.prefix(32))
    }

    // MARK: - TaskNetworks

    package func startNetworks(of node: NodeID, tasks: [NetworkedTask], changed: @escaping () -> Void) {
        self.node = node
        self.tasks = tasks
        self.changed = changed
        guard description.unavailable.isEmpty else { return }
        if let saved = try? host.files.read(viewPath, limit: 1 << 28) {
            view = (try? NetworkView(encoded: saved)) ?? NetworkView()
        }
        toldPorts = SmallFile.bytes("\(sharedFolder)/ports").flatMap { try? PortRequest(parsing: $0) }
        for helper in [names, ports] {
            // The pause keeps a helper that can't run from taking the processor.
            helper.ended = { [weak self] in self?.host.time.after(.milliseconds(200)) { self?.requestPass() } }
        }
        containers.whenKnown { [weak self] in self?.listEngineNetworks() }
        tick()
    }

    package func takeRows(_ rows: [NetworkRow], beginsSession: Bool) {
        view.takeRows(rows, beginsSession: beginsSession)
        noteChange()
    }

    package func followTasks(_ tasks: [NetworkedTask]) {
        guard tasks != self.tasks else { return }
        self.tasks = tasks
        noteChange()
    }

    package func connectTask(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        guard description.unavailable.isEmpty else {
            let error = SystemError("connect a task", detail: description.unavailable)
            return host.time.atEndOfTurn { done(.failure(error)) }
        }
        waiting.append((task, done))
        requestPass()
    }

    package func namespace(of task: TaskID) -> String {
        "\(HostNames.namespaceFolder)/\(HostNames.namespace(of: task, on: node))"
    }

    package func leaveNetworks(done: @escaping () -> Void) {
        guard description.unavailable.isEmpty else { return done() }
        left = done
        view = NetworkView()
        tasks = []
        noteChange()
    }

    package func shutDown() { isShut = true }

    // MARK: - Passes

    private func tick() {
        guard !isShut else { return }
        describe { Self.observe(host, into: &$0) }
        listEngineNetworks()
        requestPass()
        host.time.after(Self.pause) { [weak self] in self?.tick() }
    }

    private func listEngineNetworks() {
        containers.listForeignNetworks { [weak self] names in self?.describe { $0.engineNetworks = names } }
    }

    private func describe(_ change: (inout NodeNetwork) -> Void) {
        let before = description
        change(&description)
        guard description != before, !isShut else { return }
        if description.routes != before.routes { noteChange() }
        changed()
    }

    private func noteChange() {
        plan = nil
        changes += 1
        requestPass()
    }

    private func requestPass() {
        guard description.unavailable.isEmpty, node != .none, !isPassDue else { return }
        isPassDue = true
        if !isPassing { host.time.atEndOfTurn { [self] in beginPass() } }
    }

    /// Without a view, the host keeps what an earlier daemon has made.
    private func beginPass() {
        isPassDue = false
        guard !isShut, view.isKnown || left != nil else { return }
        isPassing = true
        let (waiting, isLeaving) = (exchange(&waiting, with: []), left != nil)
        makePlan { [self] plan in
            if !plan.isEmpty { neededAt = host.time.now }
            let isUnused = plan.isEmpty && (isLeaving || !isMade || host.time.now > neededAt + Self.linger)
            let pass = NetworkPass(plan, for: self) { [self] in finishPass($0, waiting, isLeaving: isLeaving) }
            if !isUnused { pass.applyPlan() } else if isMade { pass.removeAll() } else { pass.finishPass() }
        }
    }

    /// Off the loop: a view may have tens of thousands of rows.
    private func makePlan(done: @escaping (NetworkPlan) -> Void) {
        if let plan { return done(plan) }
        let (view, tasks, node, own, path, changes) = (view, tasks, node, description, viewPath, changes)
        host.work.job {
            if view.rows.isEmpty { _ = unsafe unlink(path) } else { try? SmallFile.replace(path, view.encoded.array) }
            return NetworkPlan(view, tasks, node: node, own: own)
        } done: { [self] made in
            if changes == self.changes { plan = made }
            done(made)
        }
    }

    /// Known before a write fails, so that an update stops no task whose successor could not be connected.
    private var lackOfSpace: Fault? {
        guard host.files.space(of: folder)?.free == 0 else { return nil }
        return Fault(.networkFailed, text: "tasks can't be connected to networks: no space is left for \(folder)")
    }

    private func finishPass(
        _ pass: NetworkPass, _ waiting: [(task: TaskID, done: (Result<Void, SystemError>) -> Void)], isLeaving: Bool
    ) {
        isPassing = false
        guard !isShut else { return }
        faults = pass.faults
        reached = pass.reached
        if !faults.contains(where: { $0.reason == .networkFailed }), let full = lackOfSpace { faults.append(full) }
        describe { $0.problems = faults.map(\.text) }
        for (task, done) in waiting {
            let obstacle = tasks.first { $0.id == task }.flatMap(pass.obstacle)
            done(
                obstacle.map { .failure(SystemError("connect a task", reason: $0.reason, detail: $0.text)) }
                    ?? .success(()))
        }
        if isLeaving {
            isShut = true
            left.take()?()
        } else if isPassDue {
            host.time.atEndOfTurn { [self] in beginPass() }
        }
    }
}
