import Client
import CommandLine
import DockerJSON
import Meanings
import Model
import Registries
import SharedRules
import Store
import SwarmMove
import Text
import Wire

/// Moves stacks from Swarm into the cluster, or continues such a move. `MoveJournal` has its stages.
struct StackMove {
    private let run: MoveRun
    private var session: Session { run.session }

    init(_ run: MoveRun) { self.run = run }

    /// Returns the exit code.
    func moveStacks() throws(Failure) -> Int32 {
        let swarm = try run.swarm.readState()
        let stages = run.journal.stages
        var stacks = try run.chooseStacks(among: swarm.stacks.union(stages.keys)) {
            Failure(.notFound, "Swarm has no stack \($0)", try: "docker stack ls")
        }
        if let stack = stacks.sorted().first(where: { stages[$0]?.leadsBack == true }) {
            throw Failure(
                .conflict, "stack \(stack.printable) is on its way back to Swarm",
                try: "finish that first: \(run.command("--back --stack \(stack.printable)"))")
        }
        // Somebody may have gone back by hand.
        let finished = stacks.filter { stages[$0] == .moved && !swarm.stacks.contains($0) }
        stacks.subtract(finished)
        // The cluster may have missed their end, or may have been restored to a time before it.
        if !run.isDry { try run.recorder.endMove(of: finished) }
        let begun = stacks.filter { [.leaving, .starting].contains(stages[$0]) }
        let fresh = stacks.subtracting(begun)
        guard !stacks.isEmpty else {
            session.printNote(stages.isEmpty ? "Swarm has no stack" : "No stack is left to move")
            noteLooseServices(in: swarm)
            return 0
        }
        if !begun.isEmpty { try checkUnchanged(begun, in: swarm) }
        try checkGroup(stacks, in: swarm)
        noteLooseServices(in: swarm)
        for stack in begun.sorted() {
            session.printNote("The move of stack \(stack.printable) has begun, and continues")
        }
        if !fresh.isEmpty { try prepare(fresh, in: swarm) }
        guard !run.isDry else {
            session.printNote("Nothing was changed (--dry-run)")
            return Session.changesPending
        }
        return try switchOver(stacks)
    }

    // MARK: - Before the first stop

    private func checkGroup(_ stacks: Set<String>, in swarm: SwarmState) throws(Failure) {
        let journal = run.journal
        let underWay = journal.services(of: Set(journal.stages.filter { [.leaving, .starting].contains($1) }.keys))
        let moving = Set(swarm.networks.filter(\.mustMove).map(\.name) + journal.networks.map(\.name))
        let members = (swarm.services + underWay.map(\.service)).map { MoveGroup.Member($0, moving: moving) }
        let group = MoveGroup(of: stacks, among: members)
        guard group.stacks == stacks else {
            throw Failure(
                .conflict, "\(MoveRun.names(stacks)) can't move alone", why: group.reasons.joined(separator: "; "),
                try: run.command(group.options))
        }
        guard let (name, tie) = group.looseServices.first else { return }
        throw Failure(
            .conflict, "service \(name) belongs to no stack, and shares \(tie)".printable,
            try: "remove it, or take it along: docker service update --label-add \(StackLabel.dockerNamespace)="
                + "\(stacks.min() ?? "") \(name)".printable)
    }

    private func noteLooseServices(in swarm: SwarmState) {
        let names = swarm.services.filter { $0.stack.isEmpty && !ExportTask.isOwn($0) }.map(\.name)
        guard session.parsed.has("all-stacks"), !names.isEmpty else { return }
        session.printWarning(
            "these services belong to no stack, and stay in Swarm: \(names.joined(separator: ", ")); to move one, first: "
                + "docker service update --label-add \(StackLabel.dockerNamespace)=STACK SERVICE")
    }

    /// Somebody may have deployed a stack to Swarm again while its move stood still. It must not run on both sides.
    private func checkUnchanged(_ stacks: Set<String>, in swarm: SwarmState) throws(Failure) {
        let known = run.journal.services(of: stacks).map(\.service)
        let other = swarm.services.first { service in
            stacks.contains(service.stack) && !known.contains { $0.id == service.id && $0.spec == service.spec }
        }
        guard let other else { return }
        throw Failure(
            .conflict, "Swarm's service \(other.name.printable) has changed since the move began",
            try: "take the move back with --back, and then move again")
    }

    private func prepare(_ stacks: Set<String>, in swarm: SwarmState) throws(Failure) {
        session.printNote("Checking \(MoveRun.names(stacks))")
        let check = try MoveCheck(of: stacks, in: swarm, run)
        check.plan.notes.forEach(session.printWarning)
        guard !run.isDry else { return check.showPlan() }
        check.plan.lines.forEach(session.print)
        let versions = try check.copyAll()
        try run.file.update { journal in
            journal.record(check.plan)
            for stack in stacks {
                let names = Set(journal.services(of: [stack]).flatMap(\.service.fileNames))
                journal.versions[stack] = versions.filter { names.contains($0.key) }
            }
        }
    }

    // MARK: - The switch

    private func switchOver(_ stacks: Set<String>) throws(Failure) -> Int32 {
        run.holdOn()
        try run.recorder.beginMove(of: stacks)
        do throws(Failure) {
            try leaveSwarm(stacks.filter { run.journal.stages[$0] == .leaving })
            try startServices(stacks)
        } catch {
            session.reportFailure(error)
            guard try StackReturn(run).takeBack(stacks) == 0 else { return 1 }
            return Convergence.rolledBack
        }
        try deploy(run.journal.services(of: stacks), isPinned: false)
        try run.file.update { $0.begin(.moved, for: stacks) }
        let options = MoveGroup(of: stacks, among: []).options
        do throws(Failure) { try run.recorder.endMove(of: stacks) } catch {
            session.printWarning(
                "the cluster will report this move as interrupted (\(error.message)), until you run: "
                    + run.command(options))
        }
        session.printNote("Moved \(MoveRun.names(stacks)). To go back: \(run.command("--back \(options)"))")
        return 0
    }

    private func leaveSwarm(_ stacks: Set<String>) throws(Failure) {
        guard !stacks.isEmpty else { return }
        var swarm = try run.swarm.readState()
        try checkUnchanged(stacks, in: swarm)
        let ids = Set(run.journal.services(of: stacks).map(\.service.id))
        let present = swarm.services.map(\.id).filter(ids.contains)
        // A task may have moved or completed since the checks.
        try run.file.update { [now = Session.wallClock] in
            $0.changeServices(of: stacks) { if present.contains($0.service.id) { $0.observe(swarm, now: now) } }
        }
        session.printNote("Removing Swarm's services")
        try run.swarm.removeServices(present)
        run.recorder.repeatIfDue()
        try run.awaitSwarmTasks(of: run.journal.services(of: stacks), in: &swarm)
        session.printNote("Removing Swarm's networks")
        let networks = Set(run.journal.networks(of: stacks).map(\.name))
        try run.swarm.removeNetworks(swarm.networks.filter { $0.mustMove && networks.contains($0.name) }.map(\.id))
        try run.awaitEngines(toDrop: ids, of: stacks, networks: run.journal.movingNetworks(of: stacks))
        try run.file.update { $0.begin(.starting, for: stacks) }
    }

    private func startServices(_ stacks: Set<String>) throws(Failure) {
        let services = run.journal.services(of: stacks)
        let proxies = services.filter(\.isProxy)
        let others = services.filter { !$0.isProxy }
        session.printNote("Creating the services")
        try deploy(others, isPinned: true)
        if !proxies.isEmpty {
            _ = try awaitHealth(of: others, isBrief: true)
            try deploy(proxies, isPinned: true)
        }
        session.printNote("Waiting until they are healthy")
        let lacks = try awaitHealth(of: services, isBrief: false)
        guard lacks.isEmpty else {
            throw Failure(.unspecified, "not all services have become healthy", why: lacks.joined(separator: "; "))
        }
        guard !session.parsed.has("force") else { return }
        let names = Set(services.map(\.name))
        let nodes = try NodeCommands.allNodes(session)
        let tasks = try run.listTasks(of: services, session.askDaemon)
        for service in try run.listServices() where names.contains(service.name) {
            let obstacles = PortObstacle.all(of: service, tasks.filter { $0.serviceID == service.id }, on: nodes)
            if let failure = PortObstacle.failure(obstacles, service: service.name) { throw failure }
        }
    }

    /// Creates the services, or changes their constraints, which restarts nothing.
    private func deploy(_ services: [MovedService], isPinned: Bool) throws(Failure) {
        let hosts = Hosts(nodes: try NodeCommands.allNodes(session), ids: run.journal.nodes)
        let secrets = try run.listVersions()
        for (stack, own) in Dictionary(grouping: services, by: \.stack).sorted(by: { $0.key < $1.key }) {
            run.recorder.repeatIfDue()
            var upload = try PieceUpload(stack: stack, isWhole: false, session)
            let used = Set(own.flatMap(\.service.networkNames))
            do throws(Failure) {
                try upload.stageMove(of: own, run.journal.networks.filter { used.contains($0.name) }) {
                    moved throws(Failure) in
                    var spec = try moved.clusterSpec(on: hosts, isPinned: isPinned)
                    let login = RegistrySecret.secretName(ImageName(moved.service.image).registry, stack: stack)
                    if secrets["secret \(login)"] != nil {
                        spec.task?.container?.registry = RegistrySecret.reference(login)
                    }
                    return spec
                }
            } catch {
                upload.discardPieces(after: error)
                throw error
            }
            // The warnings that matter are those of the spec that stays.
            _ = try isPinned ? session.client().sendRequest(.deployStack(upload.deploy)) : upload.publishPieces()
        }
        if isPinned { for moved in services { try confirmHomes(of: moved, hosts) } }
    }

    /// A constraint can't tell a slot its node, and does not let a task start beside another writer.
    private func confirmHomes(of moved: MovedService, _ hosts: Hosts) throws(Failure) {
        for home in moved.homes where moved.hasOtherWriter || moved.homes.count > 1 {
            guard let node = hosts.ids[home.node] else { continue }
            run.recorder.repeatIfDue()
            for place in moved.data(at: home.slot).ownPlaces {
                let change = ChangeVolume {
                    $0.volume = place
                    $0.node = node.description
                    $0.acceptsEmpty = true
                }
                _ = try session.askDaemon(.changeVolume(change))
            }
        }
    }

    private func awaitHealth(of services: [MovedService], isBrief: Bool) throws(Failure) -> [String] {
        try run.awaitHealth(of: services, isBrief: isBrief) { () throws(Failure) in
            var tasks: [StoredTask] = []
            let silence = try session.poll { (ask) throws(Failure) in
                tasks = try run.listTasks(of: services, ask)
                return nil
            }
            if let silence { throw Failure(.unavailable, "the cluster does not answer", why: silence) }
            return tasks.map { task in
                Readiness.Sighting(
                    service: task.serviceName, id: task.id.description,
                    state: task.status?.state.dockerWord.lowercased() ?? "", error: task.status?.error ?? "")
            }
        }
    }
}
