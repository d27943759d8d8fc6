import Bytes
import Managing
import Meanings
import Model
import Node
import Store
import Wire

/// Plays one story on a cluster of real daemons, with a service for each kind of mount and each update order, with and
/// without a migration.
///
/// The seed decides which host an event hits, how long the pauses between events are, how slowly engines answer, and
/// whether the operator follows the problems' advice before the last trouble is over, or only afterwards.
package final class DataStory: ClusterStory {
    let judge: DataJudge
    let events: [StoryEvent]
    var release = StoryRelease()
    /// Whether an earlier event's trouble lasts.
    private(set) var isTroubled = false
    /// The folders of the network shares, by path.
    private(set) var shares: [String: SimulatedFolder] = [:]
    /// The disks that are not mounted yet, by host.
    var lateDisks: [String: HostDisks] = [:]
    var badDeploys = 0
    /// Whether a service may have no task that ran before a bad deploy, so that only a good deploy brings it up.
    var mayLackGoodSpec = false
    /// Whether the latest event has created the services anew.
    var isNewlyCreated = false

    var hasDeployedBadly: Bool { badDeploys > 0 }

    package init(_ events: [StoryEvent], seed: UInt64) {
        self.events = events
        let cluster = ClusterSimulation(seed: seed, managers: 3, workers: 1)
        judge = DataJudge(cluster)
        super.init(cluster)
    }

    package func play() throws(Failure) {
        try setUp()
        for event in events {
            judge.writeRows()
            cluster.noteInStory("event: \(event.rawValue)")
            let endEarlier = endTrouble.take()
            isTroubled = endEarlier != nil
            if !event.isOrdinary || isTroubled { judge.excuseUnstarted() }
            // After an earlier bad deploy, a stopped service is no excuse: its good spec must be on its way back.
            let isStopped = !hasDeployedBadly && !stoppedServices.isEmpty
            let mayBeStarting = exchange(&isNewlyCreated, with: false) || isStopped
            let badDeploysBefore = badDeploys
            try perform(event)
            if mayBeStarting, badDeploys > badDeploysBefore { mayLackGoodSpec = true }
            // Without a pause, the next event comes before the reports on this one.
            try cluster.advanceSeconds(world.pick([0, 2, 12, 30]))
            try endEarlier?()
        }
        if let endLast = endTrouble.take() {
            if world.pick([false, true]), hosts.contains(where: takesTasks) { try bringServicesUp() }
            try endLast()
        }
        try bringServicesUp()
        try checkChangesEnd()
        try bringServicesUp()
        try checkLosses()
    }

    private func setUp() throws(Failure) {
        world.behaviour = judge
        world.hasDatabases = true
        world.build = 1
        world.engineDelay = world.pick([1000, 20_000, 300_000])
        world.volumesOfImage = StoryRelease.volumes(ofImage:)
        world.volumeDeleted = { [judge] in judge.checkDeletion(of: $0, $1) }
        for service in StoryStack.services where service.kind == .share {
            let share = SimulatedFolder(on: desk.host)
            share.isShare = true
            shares[service.mount?.source ?? ""] = share
        }
        for node in cluster.nodes {
            node.isOutdated = false
            node.logSizes.snapshotEntries = 1000
            HostDisks(emptyOn: node.host, shares: shares).mount(on: node.host)
        }
        try cluster.startDaemons("--story \(events.map(\.rawValue).joined(separator: ",")) --seed \(cluster.seed)")
        var put = PutSecret()
        put.spec = SecretSpec { $0.name = StoryStack.secret }
        put.value = newValue()
        try require(.putSecret(put))
        try deployOnOneHost()
        backup = try takeBackup()
    }

    /// All data begins on one host, so that an event there concerns every kind of mount.
    private func deployOnOneHost() throws(Failure) {
        let first = world.pick(hosts)
        for other in hosts where other !== first { try setAvailability(.pause, of: other) }
        try deployStacks()
        guard try awaitServices(seconds: 90) else {
            throw cluster.failure("\(stoppedServices.map(\.name)) do not start")
        }
        for other in hosts where other !== first { try setAvailability(.active, of: other) }
    }

    // MARK: - The end of a story

    /// A program on a node that is cut off does not count: nobody reaches it, and its successor may run elsewhere.
    var stoppedServices: [StoryService] {
        StoryStack.services.filter { service in
            let programs = judge.programs(of: service.name).filter { $0.node.leaseEnd > world.now }
            return programs.count != 1 || programs[0].program.isStopping
        }
    }

    func takesTasks(_ node: SimulatedNode) -> Bool {
        node.leaseEnd > world.now && desk.daemon?.store?.node(node.daemon?.inspectedNode ?? .none)?.takesTasks == true
    }

    /// Waits until each service has had one program for some seconds, and no migration runs.
    func awaitServices(seconds: UInt64) throws(Failure) -> Bool {
        var steady = 0
        for _ in 0..<seconds where steady < 4 {
            let starts = cluster.started
            try cluster.advanceSeconds(1)
            let migrates = StoryStack.all.contains { !judge.programs(of: $0.migration).isEmpty }
            steady = stoppedServices.isEmpty && !migrates && cluster.started == starts ? steady + 1 : 0
        }
        return steady == 4
    }

    /// In the end each service runs, or a problem is open whose advice brings it up (M9).
    private func bringServicesUp() throws(Failure) {
        for _ in 0..<6 {
            guard try !awaitServices(seconds: 40) else { return }
            if events.contains(.slowPull), try awaitPulls() { return }
            let stopped = stoppedServices
            if events.allSatisfy(\.isOrdinary), !mayLackGoodSpec, let service = stopped.first {
                throw cluster.failure("M9: \(service.name) needs a person: \(try state(of: service))")
            }
            try followAdvice(for: stopped)
        }
        guard let service = stoppedServices.first else { return }
        throw cluster.failure("M9: no advice brings \(service.name) up: \(try state(of: service))")
    }

    /// A service's problems and tasks, for the report of a failure.
    private func state(of service: StoryService) throws(Failure) -> String {
        let store = cluster.leaderDaemon?.store
        let tasks = store?.service(named: service.name).flatMap { store?.tasks(of: $0.id) } ?? []
        let lines = tasks.sorted { $0.meta?.specRevision ?? .zero < $1.meta?.specRevision ?? .zero }.map { task in
            let end = task.status?.exitCode.map { " with \($0)" } ?? ""
            return "\(task.image ?? "") \(task.state)\(end)\(task.status?.started == .zero ? "" : " after a run")"
        }
        return "\(try problems(of: service).map(\.words)); its tasks: \(lines)"
    }

    /// No task starts without data that was written, unless a person chose that or a problem says so (M1, M7).
    private func checkLosses() throws(Failure) {
        // Nodes report every ten seconds.
        try cluster.advanceSeconds(12)
        judge.dropMendedLosses()
        let open = try problems().filter { $0.code.hasPrefix("volume-") }
        for loss in judge.losses where !open.contains(where: { $0.object?.name == loss.service.name }) {
            throw cluster.failure("M7: \(loss.words), and no problem says so")
        }
        guard events.allSatisfy(\.isOrdinary) else { return }
        let mayLose = events.contains(.newFiles) ? StoryStack.services.filter { $0.kind == .pages }.map(\.name) : []
        if let problem = open.first(where: { !mayLose.contains($0.object?.name ?? "") }) {
            throw cluster.failure("M9: ordinary commands have led to a problem: \(problem.words)")
        }
    }

    // MARK: - Requests

    func problems(of service: StoryService) throws(Failure) -> [Problem] {
        try problems().filter { $0.object?.name == service.name }
    }

    func deployStacks() throws(Failure) {
        for stack in StoryStack.all {
            var deploy = DeployStack()
            deploy.deployment = DeploymentID(random: &world.random)
            deploy.stack = stack.name
            for spec in stack.specs(of: release) {
                var put = PutPiece()
                put.deployment = deploy.deployment
                put.piece = .service(PutService { $0.spec = spec })
                try require(.putPiece(put))
                deploy.pieces += 1
            }
            try require(.deployStack(deploy))
        }
    }
}
