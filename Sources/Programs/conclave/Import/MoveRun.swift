import Client
import CommandLine
import Glibc
import Linux
import Meanings
import Model
import SwarmMove
import Text
import Wire

/// One run of `import swarm --stack`: what the move and the way back share.
final class MoveRun {
    let session: Session
    let swarm: SwarmAPI
    let file: JournalFile
    let recorder: MoveRecorder
    /// The engines of `--from` and `--via`.
    let engines: [DockerClient]
    var isDry: Bool { session.parsed.has("dry-run") }
    /// Whether nodes that are down count as switched off. A move's own `--force` accepts other things, and must not let its
    /// automatic way back start a second writer beside a task that nobody could stop.
    var ignoresDownNodes: Bool { session.parsed.has("back") && session.parsed.has("force") }
    var journal: MoveJournal { file.journal }

    /// How long a proxy waits for the other services to run.
    static let proxyDelay = Duration.seconds(6)
    /// How long tasks may take to end, beyond their grace periods.
    private static let stopLimit = Duration.seconds(120)

    init(_ session: Session) throws(Failure) {
        self.session = session
        let manager = DockerClient(loop: Loop(), host: session.parsed.text("from"))
        engines = [manager] + (session.parsed.text("via").map { [DockerClient(loop: manager.loop, host: $0)] } ?? [])
        swarm = try SwarmAPI(manager)
        recorder = MoveRecorder(session)
        file = try JournalFile(ofSwarm: swarm.id, isRead: session.parsed.has("dry-run"), session)
    }

    /// The stacks of `--stack`, each of which must be among `known`; or all of those.
    func chooseStacks(among known: Set<String>, orFail missing: (String) -> Failure) throws(Failure) -> Set<String> {
        let named = session.parsed.list("stack")
        if let unknown = named.first(where: { !known.contains($0) }) { throw missing(unknown.printable) }
        return named.isEmpty ? known : Set(named)
    }

    /// The command line for these stacks, with the options that find the Swarm and the journal.
    func command(_ options: String) -> String {
        let kept = ["from", "via", "journal"].compactMap { name in session.parsed.text(name).map { " --\(name) \($0)" }
        }
        return "conclave import swarm\(kept.joined().printable) \(options)"
    }

    /// From now on services are down, so a lost terminal must not end the command.
    func holdOn() {
        for number in [SIGHUP, SIGPIPE] { signal(number, SIG_IGN) }
        Output.leaveOnInterrupt(
            saying: "\nInterrupted. The same command continues; with --back, Swarm runs the stacks again.\n")
    }

    /// Reports the objections, and returns whether any of them stands.
    func report(_ objections: [Objection]) -> Bool {
        let isForced = session.parsed.has("force")
        for objection in objections {
            if isForced, objection.isForceable {
                session.printWarning(objection.failure.message)
            } else {
                session.reportFailure(objection.failure)
            }
        }
        return objections.contains { !isForced || !$0.isForceable }
    }

    static func names(_ stacks: Set<String>) -> String {
        "stack\(stacks.count == 1 ? "" : "s") \(stacks.sorted().joined(separator: ", ").printable)"
    }

    // MARK: - The cluster

    func listServices() throws(Failure) -> [Service] {
        guard case .services(let list)? = try session.askDaemon(.listServices(ListObjects())).result else {
            throw .unexpected
        }
        return list.services.compactMap(\.service)
    }

    /// Also those of services that were removed, which only a filter can name.
    func listTasks(of services: [MovedService], _ ask: Session.Asking) throws(Failure) -> [StoredTask] {
        let names = services.map(\.name)
        guard !names.isEmpty else { return [] }
        let filter = Filter {
            $0.key = "service"
            $0.values = names
        }
        guard case .tasks(let list)? = try ask(.listTasks(ListTasks { $0.filters = [filter] })).result else {
            throw .unexpected
        }
        // A filter ignores capitals.
        return list.tasks.compactMap(\.task).filter { names.contains($0.serviceName) }
    }

    /// The current version of each secret and config, under a name such as `secret db`.
    func listVersions() throws(Failure) -> [String: Int64] {
        guard case .secrets(let secrets)? = try session.askDaemon(.listSecrets(ListObjects())).result,
            case .configs(let configs)? = try session.askDaemon(.listConfigs(ListObjects())).result
        else { throw .unexpected }
        let all =
            secrets.secrets.map { ("secret \($0.secret?.name ?? "")", $0.current) }
            + configs.configs.map { ("config \($0.config?.spec?.name ?? "")", $0.current) }
        return Dictionary(all.map { ($0, Int64(clamping: $1)) }) { first, _ in first }
    }

    /// The cluster as the way back of these stacks finds it, without the surveys.
    func readCluster(for stacks: Set<String>) throws(Failure) -> ReturnPlan.Origin {
        var cluster = ReturnPlan.Origin()
        cluster.nodes = try NodeCommands.allNodes(session)
        cluster.services = try listServices()
        cluster.versions = try listVersions()
        cluster.tasks = try listTasks(of: journal.services(of: stacks), session.askDaemon)
        cluster.homes = try VolumeCommands.listVolumes(ListObjects(), session).flatMap(\.homes)
        return cluster
    }

    func survey(_ nodes: [Node], examining containers: [String] = []) throws(Failure) -> [NodeID: EngineSurvey] {
        let requests = nodes.map { node in
            SurveyEngine {
                $0.nodeID = node.id
                $0.examined = containers
            }
        }
        return Dictionary(zip(nodes.map(\.id), try session.client().surveyEngines(requests))) { first, _ in first }
    }

    // MARK: - Waiting

    /// The limit of a wait for the end of these services' tasks.
    private func stopLimit(of services: [MovedService]) throws(Failure) -> Duration {
        let grace = services.map(\.service.stopGrace).max() ?? .zero
        return session.parsed.isGiven("timeout") ? try session.timeout() : Self.stopLimit + grace
    }

    /// Polls until `look` finds nothing left, and says what it waits for once that has taken a while.
    ///
    /// - Returns: what was left when the time was over; `nil`: nothing.
    func awaitEnd(of services: [MovedService], _ look: @escaping (Session.Asking) throws(Failure) -> String?)
        throws(Failure)
        -> String?
    {
        var toldAt = ContinuousClock.now
        var told = ""
        return try session.poll(for: try stopLimit(of: services)) { (ask) throws(Failure) in
            recorder.repeatIfDue()
            let left = try look(ask)
            if let left, left != told, .now > toldAt + .seconds(5) {
                toldAt = .now
                told = left
                session.printNote("Waiting: \(left)")
            }
            return left
        }
    }

    /// Waits until Swarm has seen the end of the tasks of services that it no longer has.
    func awaitSwarmTasks(of services: [MovedService], in state: inout SwarmState) throws(Failure) {
        let limit = ContinuousClock.now + (try stopLimit(of: services))
        while let moved = services.first(where: { !state.liveTasks(of: $0.service.id).isEmpty }) {
            guard .now < limit else {
                throw Failure(.timedOut, "Swarm has not stopped service \(moved.name.printable)", try: "docker node ps")
            }
            usleep(100_000)
            recorder.repeatIfDue()
            try swarm.readTasks(into: &state)
        }
    }

    /// Waits until the engines of the nodes that ran the services have none of their containers and networks.
    ///
    /// - Parameter ids: those of the services on the side that they leave.
    func awaitEngines(toDrop ids: Set<String>, of stacks: Set<String>, networks: Set<String>) throws(Failure) {
        let services = journal.services(of: stacks)
        let homes = Set(services.flatMap(\.nodes).compactMap { journal.nodes[$0] })
        let left = try awaitEnd(of: services) { [self] (ask) throws(Failure) in
            guard case .nodes(let list)? = try ask(.listNodes(ListObjects())).result else { throw .unexpected }
            let nodes = list.nodes.compactMap(\.node).filter { node in
                node.status?.state == .ready && journal.nodes.values.contains(node.id)
                    || homes.contains(node.id) && !ignoresDownNodes
            }
            let surveys = try survey(nodes)
            return nodes.lazy.compactMap { $0.leftover(in: surveys[$0.id], services: ids, networks: networks) }.first
        }
        guard let left else { return }
        throw Failure(
            .timedOut, "the old tasks and networks have not gone", why: left,
            try: "on that host, remove the containers that are left, also stopped ones, and then their network")
    }

    /// Waits until the services have as many healthy tasks as they had in Swarm.
    ///
    /// - Returns: a sentence for each service that has not.
    func awaitHealth(
        of services: [MovedService], isBrief: Bool, look: () throws(Failure) -> [Readiness.Sighting]
    ) throws(Failure) -> [String] {
        let given = session.parsed.isGiven("timeout") ? try session.timeout() : nil
        var readiness = Readiness(
            of: services, settling: isBrief ? .zero : Readiness.settling, limit: isBrief ? Self.proxyDelay : given)
        let begun = ContinuousClock.now
        while true {
            recorder.repeatIfDue()
            switch readiness.judge(try look(), at: .now - begun) {
            case .ready: return []
            case .failed(let lacks): return lacks
            case .waiting: usleep(200_000)
            }
        }
    }
}

extension Node {
    /// What the node's engine still has, in words. The managers decide by the node's report whether a network's name is free.
    fileprivate func leftover(in survey: EngineSurvey?, services: Set<String>, networks: Set<String>) -> String? {
        guard let survey, survey.failure == nil else {
            return "node \(name) can't be asked: \(survey?.failure?.message ?? "")"
        }
        if let container = survey.containers.first(where: { services.contains($0.serviceID) }) {
            return "container \(container.name) still runs on \(name)".printable
        }
        let all = survey.networks + (description?.network?.engineNetworks ?? [])
        return all.first(where: networks.contains).map { "the engine of \(name) still has network \($0)".printable }
    }
}
