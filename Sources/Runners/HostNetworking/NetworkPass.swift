import ContainerRunning
import Glibc
import HostAccess
import Meanings
import Model
import NameService
import Networking
import Platform
import Supervision

/// One comparison of the host with a plan, and the actions that `HostReconciler` finds for it.
///
///     helpers ──▶ look ──▶ table, links ──▶ look ──▶ settings
final class NetworkPass {
    let plan: NetworkPlan
    private let networks: LinuxNetworks
    private var done: ((NetworkPass) -> Void)?
    private var failures: [(subject: String, reason: String)] = []
    /// The host as it was last looked at; `nil`: the pass has not come to its settings.
    private(set) var state: ObservedHost?
    /// The ports that could not be opened, with the kernel's error.
    private var refused: [HeldPort: Int32] = [:]

    private var host: any Host { networks.host }
    private var programs: HostPrograms { HostPrograms(host: host) }

    private static let helperSubject = "the helpers for names and ports"
    private static let kernelSubject = "the kernel's settings"
    private static let neededByAll = [HostReconciler.tableSubject, helperSubject]
    /// How often, and how far apart, the holder of the ports is looked at until it has answered.
    private static let polls = (count: 1000, pause: Duration.milliseconds(5))

    init(_ plan: NetworkPlan, for networks: LinuxNetworks, done: @escaping (NetworkPass) -> Void) {
        self.plan = plan
        self.networks = networks
        self.done = done
    }

    func applyPlan() {
        instructHelpers { [self] in
            look { [self] state in
                let actions = networks.reconciler.readdressing(plan, state)
                guard !actions.isEmpty else { return makeRules(state) }
                perform(actions[...]) { [self] in look(makeRules) }
            }
        }
    }

    private var isPodman: Bool { networks.containers.engine?.isPodman == true }

    private func makeRules(_ state: ObservedHost) {
        let plan = plan
        let held = networks.heldPorts
        let user = networks.driverUser
        let forwarding = Forwarding(plan, state, &networks.reconciler.record, isPodman: isPodman)
        networks.saveRecord()
        let leaving = networks.reconciler.leavingTasks(in: plan)
        host.work.job { [hosting = networks.guests.hosting] in
            let rules = RuleSet(
                plan, held: held, upstreams: Self.hostResolvers, hosting: hosting, leaving: leaving, driverUser: user,
                forwarding: forwarding)
            return (rules.text, rules.zoning)
        } done: { [self] text, zoning in
            makeLinks(networks.reconciler.table(text, zoning: zoning, state), forwarding, state)
        }
    }

    /// An engine takes the second file's servers if the first names only systemd's stub.
    private static var hostResolvers: Set<IPv4Address> {
        let files = [TaskResolver.path, "/run/systemd/resolve/resolv.conf"].compactMap { SmallFile.bytes($0) }
        return Set(files.flatMap(HostResolvers.servers).compactMap { IPv4Address($0) })
    }

    private func makeLinks(_ table: [HostAction], _ forwarding: Forwarding, _ state: ObservedHost) {
        let links = networks.reconciler.links(plan, state, makesBridges: isPodman)
        perform(table[...]) { [self] in
            // A link without the table's rules would open its network to everybody.
            guard !failures.contains(where: { $0.subject == HostReconciler.tableSubject }) else { return finishPass() }
            perform((forwarding.actions + links)[...]) { [self] in
                if links.isEmpty { configure(state) } else { look(configure) }
            }
        }
    }

    private func configure(_ state: ObservedHost) {
        self.state = state
        perform(networks.reconciler.settings(plan, state)[...]) { [self] in finishPass() }
    }

    func removeAll() {
        look { [self] state in
            perform(networks.reconciler.removal(of: plan, state)[...]) { [self] in
                for helper in networks.helpers { helper.killProcess() }
                networks.writtenNames = nil
                networks.writtenPorts = nil
                networks.heldPorts = []
                if failures.isEmpty { try? host.files.removeTree(networks.sharedFolder) }
                finishPass()
            }
        }
    }

    func finishPass() {
        networks.reconciler.finishPass(failed: Set(failures.map(\.subject)))
        networks.saveRecord()
        done.take()?(self)
    }

    // MARK: - Results

    var hasPassingFailure: Bool { failures.contains { $0.subject == HostReconciler.passingSubject } }

    /// Whether names and ports now lead where the plan says.
    var followsRows: Bool { !failures.contains { Self.neededByAll.contains($0.subject) } }

    /// Whether the host has all that a probe needs, so that a lost one has another cause than those in `faults`.
    var canProbe: Bool {
        !failures.contains {
            (HostReconciler.routeSubjects + [Self.helperSubject, Self.kernelSubject]).contains($0.subject)
        }
            && (!plan.forwards || state?.hasProber == true)
    }

    /// For the node's description, whose size is bounded.
    ///
    /// - Parameter isLasting: whether the actions for the tasks' links have been failing for a while.
    func faults(isLasting: Bool) -> [Fault] {
        let taken = plan.ports.compactMap { published -> Fault? in
            guard let why = refusal(of: published.port) else { return nil }
            var fault = Fault(.portRefused, text: "\(why), so service \(published.service) does not answer there")
            fault.subject = PortConfig(published.port).publishedText
            return fault
        }
        let failed = failures.filter { isLasting || $0.subject != HostReconciler.passingSubject }.map {
            Fault(
                Self.neededByAll.contains($0.subject) ? .networkFailed : .linkFailed,
                text: "\($0.subject) can't be set up: \($0.reason)")
        }
        return Array(failed.prefix(4)) + taken.prefix(9)
    }

    /// The tasks that drivers can connect to after this pass.
    var reached: Set<IPv4Address> {
        failures.contains { HostReconciler.routeSubjects.contains($0.subject) } ? [] : plan.reached
    }

    /// Why a task's program can't start; `nil`: it can.
    func obstacle(to task: NetworkedTask) -> Fault? {
        let needed = Self.neededByAll + [HostReconciler.subject(of: task.id)]
        if let failure = failures.first(where: { needed.contains($0.subject) }) {
            let reason: FaultReason = Self.neededByAll.contains(failure.subject) ? .networkFailed : .linkFailed
            return Fault(reason, text: "\(failure.subject) can't be set up: \(failure.reason)")
        }
        return task.ports.filter(\.isHostMode).lazy.compactMap { self.refusal(of: HeldPort($0)) }.first.map {
            Fault(.portRefused, text: $0)
        }
    }

    /// A port for one address is simply not open on the nodes that lack this address.
    private func refusal(of port: HeldPort) -> String? {
        guard let code = refused[port], code != EADDRNOTAVAIL else { return nil }
        guard code != EADDRINUSE else { return PortTrial.inUse(PortConfig(port)) }
        return "\(RunnerError.system("open port \(PortConfig(port).publishedText)", code))"
    }

    // MARK: - The helpers

    private func instructHelpers(done: @escaping () -> Void) {
        let folder = networks.sharedFolder
        let wanted = plan.ports.map(\.port).sorted()
        // Each action is tried by itself: while the folder's disk is full, the helpers keep using their last files.
        attempt { () throws(SystemError) in
            for (path, mode) in [(folder, UInt32(0o755)), ("\(folder)/status", 0o700)]
            where try host.files.status(path) == nil {
                try host.files.makeDirectory(path, mode: mode)
                networks.writtenNames = nil
                networks.writtenPorts = nil
            }
            if plan.names != networks.writtenNames { try write(plan.names.text, to: "names") }
            networks.writtenNames = plan.names
        }
        attempt { () throws(SystemError) in
            guard wanted != networks.writtenPorts?.ports else { return }
            let request = PortRequest(serial: host.time.random() >> 1, ports: wanted)
            try write(request.text, to: "ports")
            networks.writtenPorts = request
        }
        attempt { () throws(SystemError) in
            networks.names.address = "\(plan.pool.ownAddress):\(HostNames.responderPort)"
            networks.ports.address = "\(plan.pool.ownAddress)"
            try networks.names.ensureRunning()
            if plan.forwards { try networks.prober.ensureRunning() }
            if !wanted.isEmpty || !networks.heldPorts.isEmpty { try networks.ports.ensureRunning() }
        }
        awaitPorts(done)
    }

    private func attempt(_ action: () throws(SystemError) -> Void) {
        do { try action() } catch { failures.append((Self.helperSubject, "\(error)")) }
    }

    private func write(_ text: String, to name: String) throws(SystemError) {
        do { try SmallFile.replace("\(networks.sharedFolder)/\(name)", Array(text.utf8), mode: 0o644) } catch {
            throw SystemError("write", name, detail: "\(error)")
        }
    }

    /// A port is published only once the helper holds it, or we would take it from a host program.
    private func awaitPorts(_ done: @escaping () -> Void) {
        guard let request = networks.writtenPorts, !request.ports.isEmpty else {
            networks.heldPorts = []
            return done()
        }
        host.time.poll(Self.polls.count, every: Self.polls.pause) { [self] () -> PortStatus? in
            try? networks.ports.ensureRunning()
            let status = SmallFile.bytes("\(networks.sharedFolder)/status/held").flatMap {
                try? PortStatus(parsing: $0)
            }
            return status?.serial == request.serial ? status : nil
        } done: { [self] status in
            if let status {
                refused = status.refused
                networks.heldPorts = Set(request.ports).subtracting(refused.keys)
            } else {
                failures.append((Self.helperSubject, "conclave-net does not answer"))
            }
            done()
        }
    }

    // MARK: - The host

    /// Calls `next` with the host's state, or ends the pass.
    private func look(_ next: @escaping (ObservedHost) -> Void) {
        let queries =
            [
                ObservedHost.listing(for: plan), ObservedHost.tableQuery, ObservedHost.firewallQuery,
                ObservedHost.peersQuery(for: plan),
            ] + (HostPrograms.find("firewall-cmd") == nil ? [] : [Firewalld.query])
        var answers: [Int: HostPrograms.Outcome] = [:]
        for (index, query) in queries.enumerated() {
            programs.run(query) { [self] outcome in
                answers[index] = outcome
                if answers.count == queries.count { read(queries.indices.compactMap { answers[$0] }, next) }
            }
        }
    }

    private func read(_ answers: [HostPrograms.Outcome], _ next: @escaping (ObservedHost) -> Void) {
        let listing = answers[0].output
        let files = host.files
        let prober = networks.prober.pid
        host.work.job { () -> ObservedHost? in
            var state = ObservedHost(listing: listing)
            state?.namespaces = (try? files.list(HostNames.namespaceFolder)) ?? []
            state?.filtersStrictly = KernelSettings.number("ipv4/conf/all/rp_filter") == 1
            state?.forwards = KernelSettings.forwards == true
            let closed = state?.routedLinks.filter { KernelSettings.number("ipv4/conf/\($0)/forwarding") == 0 }
            state?.closedLinks = Set(closed ?? [])
            let namespace = prober.flatMap { NetworkLock.namespace(of: "\($0)") }
            if namespace != nil, namespace != NetworkLock.namespace(of: "self") { state?.prober = prober }
            return state
        } done: { [self] found in
            guard var state = found else {
                failures.append((HostReconciler.tableSubject, answers[0].failure ?? "ip printed no JSON"))
                return finishPass()
            }
            state.hasTable = answers[1].output.contains("meta mark")
            state.firewall = answers[2].failure == nil ? answers[2].output : nil
            state.readPeers(answers[3].output)
            state.firewalld = answers.dropFirst(4).first.flatMap { Firewalld(listing: $0.output) }
            state.time = host.time.wallClock.seconds
            if networks.containers.engine != nil {
                state.engineBridges =
                    isPodman ? ["podman", HostNames.localPrefix] : ["docker", "br-", HostNames.localPrefix]
            }
            next(state)
        }
    }

    /// Carries out all actions in order, also after one has failed.
    private func perform(_ actions: ArraySlice<HostAction>, done: @escaping () -> Void) {
        var rest = actions
        while case .set(let path, let value)? = rest.first {
            // A host that only sends its own packets can do without, and one refusal stands for all.
            if let why = KernelSettings.set(path, to: value), plan.forwards,
                !failures.contains(where: { $0.subject == Self.kernelSubject })
            {
                failures.append((Self.kernelSubject, why))
            }
            rest.removeFirst()
        }
        switch rest.popFirst() {
        case .run(let command, let subject)?:
            runInTurn([command], subject: subject) { [self, rest] in perform(rest, done: done) }
        case .runInTurn(let commands, let subject)?:
            runInTurn(commands[...], subject: subject) { [self, rest] in perform(rest, done: done) }
        case .runOr(let first, let others, let subject)?:
            programs.run(first) { [self, rest] outcome in
                let actions = outcome.failure == nil ? [] : others.map { HostAction.run($0, subject: subject) }
                perform((actions + rest)[...], done: done)
            }
        case .set?, nil: done()
        }
    }

    private func runInTurn(_ commands: ArraySlice<HostCommand>, subject: String, done: @escaping () -> Void) {
        guard let command = commands.first else { return done() }
        programs.run(command) { [self] outcome in
            guard let reason = outcome.failure else {
                return runInTurn(commands.dropFirst(), subject: subject, done: done)
            }
            if !failures.contains(where: { $0 == (subject, reason) }) { failures.append((subject, reason)) }
            done()
        }
    }
}
