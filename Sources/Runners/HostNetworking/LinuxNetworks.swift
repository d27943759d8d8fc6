import Bytes
import ContainerRunning
import DockerJSON
import Glibc
import HostAccess
import Meanings
import Model
import NameService
import Networking
import Platform
import Text

/// Makes this host match the node's `NetworkPlan`, one `NetworkPass` at a time: after each change, and every few seconds.
package final class LinuxNetworks: TaskNetworks {
    package private(set) var description: NodeNetwork
    package var faults: [Fault] { passFaults + paths.faults + engineRules.faults }

    let host: any Host
    let containers: ContainerRunner
    let folder: String
    let driverUser: UInt32
    let names: NetworkHelper
    let ports: NetworkHelper
    let prober: NetworkHelper
    var reconciler: HostReconciler
    /// The names and ports that were last written for the helpers; these ports are known to be ours.
    var writtenNames: NameTable?
    var writtenPorts: PortRequest?
    var heldPorts: Set<HeldPort> = []

    let paths: PathProber
    let engineRules: EngineRulesWatch
    let guests: GuestWatch
    /// A name that an engine uses becomes a local network. If the managers learnt of a removal only from the periodic
    /// list, a stack that is deployed right after `docker compose down` would get one.
    private let engineEvents = EngineEvents(types: ["network"], actions: ["create", "destroy"])
    private let support: NetworkSupport
    private(set) var passFaults: [Fault] = []
    /// Since when the actions for the tasks' links have failed in every pass.
    private var failingSince: Moment?
    private var savedRecord = HostRecord()
    /// The checks that wait for a pass, and the nodes that checks have named of late.
    var checks: [Check] = []
    var checked: (peers: [NodeID: NetworkPeer], at: Moment)?
    private var node = NodeID.none
    private(set) var view = NetworkView()
    private var tasks: [NetworkedTask] = []
    /// `nil`: the view or the tasks have changed since it was made.
    private var plan: NetworkPlan?
    private var changes = 0
    private var expiryTimer: (any Platform.Timer)?
    /// The tasks that drivers can connect to, by the last pass.
    package private(set) var reached: Set<IPv4Address> = []
    private var changed: () -> Void = {}
    private var waiting: [(task: TaskID, done: (Result<Void, SystemError>) -> Void)] = []
    private var awaitingRows: [() -> Void] = []
    private var isPassing = false
    private var isPassDue = false
    private(set) var isShut = false
    private(set) var left: (() -> Void)?
    /// When the host last needed anything of ours.
    private var neededAt: Moment

    private static let pause = Duration.seconds(5)
    /// How long links and rules stay without a use, since a task that has failed is soon replaced.
    static let linger = Duration.seconds(30)

    /// The helpers' folder. While it exists, the host may have links and rules of ours.
    var sharedFolder: String { "\(folder)/shared" }
    private var viewPath: String { "\(folder)/view-\(node)" }
    private var recordPath: String { "\(folder)/record" }
    var helpers: [NetworkHelper] { [names, ports, prober] }
    var isMade: Bool { (try? host.files.status(sharedFolder)) != nil }

    package init(
        _ support: NetworkSupport, containers: ContainerRunner, driverUser: UInt32, version: String, host: any Host
    ) {
        self.driverUser = driverUser
        self.host = host
        self.containers = containers
        self.support = support
        description = support.description
        folder = support.folder
        neededAt = host.time.now
        reconciler = HostReconciler(privateKey: support.privateKey, port: support.description.port)
        names = NetworkHelper("names", in: folder, version: version, host: host)
        ports = NetworkHelper("ports", in: folder, version: version, host: host)
        prober = NetworkHelper("probes", in: folder, version: version, host: host)
        paths = PathProber(host: host, folder: "\(folder)/shared", port: description.port)
        engineRules = EngineRulesWatch(host: host)
        guests = GuestWatch(host: host)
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
        if description.unavailable.isEmpty { takeOverHost() } else { awaitSupport() }
    }

    private func awaitSupport() {
        host.time.after(Self.pause) { [weak self] in
            guard let self, !isShut else { return }
            support.lookAgain(host)
            describe { $0 = support.description }
            guard description.unavailable.isEmpty else { return awaitSupport() }
            reconciler = HostReconciler(privateKey: support.privateKey, port: description.port)
            takeOverHost()
        }
    }

    private func takeOverHost() {
        savedRecord = HostRecord(SmallFile.text(recordPath) ?? "")
        reconciler.record = savedRecord
        engineRules.owners = savedRecord.rulesOwners
        saveRecord()
        if !view.isKnown, let saved = try? host.files.read(viewPath, limit: 1 << 28) {
            view = (try? NetworkView(encoded: saved)) ?? NetworkView()
        }
        writtenPorts = SmallFile.bytes("\(sharedFolder)/ports").flatMap { try? PortRequest(parsing: $0) }
        ports.isIdle = { [weak self] in self?.relaysConnections == false }
        paths.changed = { [weak self] in self?.describeFaults() }
        guests.changed = { [weak self] in self?.requestPass() }
        paths.proberHangs = { [prober] in prober.replaceProcess() }
        paths.responderHangs = { [names] in names.replaceProcess() }
        engineRules.changed = { [weak self] in
            guard let self, !isShut else { return }
            reconciler.record.rulesOwners = engineRules.owners
            saveRecord()
            describeFaults()
        }
        containers.networks.willFence = { [weak self] in self?.engineRules.fence.raise() }
        containers.networks.rulesAreMissed = { [weak self] in self?.engineRules.expectRules() }
        for helper in helpers {
            // The pause keeps a helper that can't run from taking the processor.
            helper.ended = { [weak self] in self?.host.time.after(.milliseconds(200)) { self?.requestPass() } }
        }
        containers.whenKnown { [weak self] in self?.listEngineNetworks() }
        tick()
    }

    /// While the run directory is full, this is tried again in each pass.
    func saveRecord() {
        guard reconciler.record != savedRecord,
            (try? SmallFile.replace(recordPath, Array(reconciler.record.text.utf8))) != nil
        else { return }
        savedRecord = reconciler.record
    }

    /// Whether an IPv6 client has a connection with a published port. It would end with the helper that relays it.
    private var relaysConnections: Bool {
        let held = (writtenPorts?.ports ?? []).filter { !$0.isUDP }.map(\.port)
        let lines = SocketLine.all(in: SmallFile.text("/proc/net/tcp6") ?? "")
        return lines.contains { $0.state == SocketLine.established && held.contains($0.port) }
    }

    package func takeRows(_ rows: [NetworkRow], beginsSession: Bool) {
        view.takeRows(rows, beginsSession: beginsSession, at: host.time.wallClock)
        noteChange()
    }

    package func awaitRows(done: @escaping () -> Void) {
        guard description.unavailable.isEmpty else { return }
        awaitingRows.append(done)
        requestPass()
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

    package func findTakenPort(among ports: [PortConfig], besides predecessor: Int32?, done: @escaping (Fault?) -> Void)
    {
        guard description.unavailable.isEmpty else { return done(nil) }
        // `heldPorts` lacks the ports that the helper has taken during this pass, and all before a daemon's first pass.
        let status = SmallFile.bytes("\(sharedFolder)/status/held").flatMap { try? PortStatus(parsing: $0) }
        let asked = (writtenPorts?.ports ?? []).filter { status?.refused[$0] == nil }
        // The scheduler knows which of the cluster's own tasks have ports, and when they give them up.
        let own = heldPorts.union(asked).map { PortConfig($0) }
        let others = ports.filter { !own.contains(where: $0.collides) }
        host.work.diskJob {
            PortTrial.firstTaken(of: others, besides: predecessor)
        } done: { taken in
            done(taken.map { Fault(.portRefused, text: PortTrial.inUse($0)) })
        }
    }

    package func namespace(of task: TaskID) -> String {
        "\(HostNames.namespaceFolder)/\(HostNames.namespace(of: task, on: node))"
    }

    package func leaveNetworks(done: @escaping () -> Void) {
        guard description.unavailable.isEmpty else {
            isShut = true
            return done()
        }
        left = { [engineRules] in engineRules.fence.remove(done: done) }
        checked = nil
        view = NetworkView()
        tasks = []
        noteChange()
    }

    package func shutDown() {
        isShut = true
        stopFollowingEngine()
    }

    private func stopFollowingEngine() {
        engineEvents.stopFollowing()
        guests.stopFollowing()
    }

    // MARK: - Passes

    private func tick() {
        guard !isShut else { return stopFollowingEngine() }
        describe { Self.observe(host, into: &$0) }
        forgetCheckIfOver()
        listEngineNetworks()
        requestPass()
        host.time.after(Self.pause) { [weak self] in self?.tick() }
    }

    private func listEngineNetworks() {
        containers.listNetworks { [weak self] networks in
            guard let self, !isShut else { return }
            describe { Self.describe(networks.filter { !$0.isOurs }, in: &$0) }
            if let engine = containers.engine {
                engineEvents.followEvents(of: engine) { [weak self] in self?.listEngineNetworks() }
                guests.followNetworks(networks, of: engine)
            }
            engineRules.hasBridgedTask = containers.usesDefaultBridge
            engineRules.lookIfDue(networks, isPodman: containers.engine?.isPodman == true)
        }
    }

    /// A node's description is bounded, and so is each of these lists.
    private static func describe(_ foreign: [EngineNetwork], in description: inout NodeNetwork) {
        let usable = foreign.map(\.name).filter {
            $0.utf8.count <= StoreLimits.nameBytes && !Network.builtInNames.contains($0)
        }
        description.engineNetworks = Array(Set(usable).sorted().prefix(96))
        description.swarmNetworks = []
        description.attachableNetworks = []
        var room = StoreLimits.descriptionBytes / 8
        for name in description.engineNetworks {
            guard let network = foreign.first(where: { $0.name == name && $0.isOfSwarm }) else { continue }
            room -= name.utf8.count
            guard room >= 0 else { break }
            description.swarmNetworks.append(name)
            if network.isAttachable { description.attachableNetworks.append(name) }
        }
    }

    /// The sentences are for the log.
    private func describeFaults() {
        let sentences = faults.map {
            [$0.text, $0.advice].filter { !$0.isEmpty }.joined(separator: ": on that host, ")
        }
        // A node's description is bounded.
        var room = StoreLimits.descriptionBytes / 4
        describe {
            $0.problems = sentences.prefix { sentence in
                room -= sentence.utf8.count
                return room >= 0
            }
        }
    }

    private func describe(_ change: (inout NodeNetwork) -> Void) {
        let before = description
        change(&description)
        guard description != before, !isShut else { return }
        if description.routes != before.routes { noteChange() }
        changed()
    }

    func noteChange() {
        plan = nil
        changes += 1
        requestPass()
    }

    func requestPass() {
        guard description.unavailable.isEmpty, node != .none, !isPassDue else { return }
        isPassDue = true
        if !isPassing { host.time.atEndOfTurn { [self] in beginPass() } }
    }

    /// Without a view, the host keeps what an earlier daemon has made.
    private func beginPass() {
        isPassDue = false
        guard !isShut, view.isKnown || left != nil else { return }
        isPassing = true
        let waiting = exchange(&waiting, with: [])
        let checks = exchange(&checks, with: [])
        let isLeaving = left != nil
        let awaitingRows = exchange(&awaitingRows, with: [])
        makePlan { [self] plan in
            guests.followPlan(plan)
            if plan.isNeeded { neededAt = host.time.now }
            let isUnused = plan.isEmpty && (isLeaving || !isMade || host.time.now > neededAt + Self.linger)
            let pass = NetworkPass(plan, for: self) { [self] in
                finishPass($0, waiting, isLeaving: isLeaving)
                tryPaths(after: $0, checks)
                if $0.followsRows, !isShut { for done in awaitingRows { done() } }
            }
            if !isUnused { pass.applyPlan() } else if isMade { pass.removeAll() } else { pass.finishPass() }
        }
    }

    /// Off the loop: a view may have tens of thousands of rows.
    private func makePlan(done: @escaping (NetworkPlan) -> Void) {
        if let plan { return done(plan) }
        let view = view
        let tasks = tasks
        let node = node
        let own = description
        let path = viewPath
        let changes = changes
        var circumstances = NetworkPlan.Circumstances()
        circumstances.checked = checked?.peers.values.sorted { $0.number < $1.number }
        circumstances.time = host.time.wallClock
        host.work.job { [circumstances] in
            if view.rows.isEmpty { _ = unsafe unlink(path) } else { try? SmallFile.replace(path, view.encoded.array) }
            return NetworkPlan(view, tasks, node: node, own: own, circumstances)
        } done: { [self] made in
            if changes == self.changes { plan = made }
            awaitExpiry(of: made)
            done(made)
        }
    }

    private func awaitExpiry(of plan: NetworkPlan) {
        expiryTimer?.cancel()
        expiryTimer = plan.expiry.map { expiry in
            let left = host.time.wallClock.milliseconds(until: expiry) + 1
            return host.time.after(.milliseconds(left)) { [weak self] in self?.noteChange() }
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
        failingSince = pass.hasPassingFailure ? failingSince ?? host.time.now : nil
        passFaults = pass.faults(isLasting: failingSince.map { host.time.now > $0 + Self.pause * 2 } == true)
        reached = pass.reached
        if !passFaults.contains(where: { $0.reason == .networkFailed }), let full = lackOfSpace {
            passFaults.append(full)
        }
        if let fault = containers.resolverFault { passFaults.append(fault) }
        if pass.plan.isNeeded, let overlap = NetworkPlan.overlapFault(of: pass.plan.pool, description) {
            passFaults.append(overlap)
        }
        describeFaults()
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
