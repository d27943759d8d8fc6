import CommandLine
import Glibc
import Meanings
import Model
import SwarmMove
import Text
import Wire

/// Takes moved stacks back to Swarm, from any stage of their move. `MoveJournal` has the stages.
struct StackReturn {
    private let run: MoveRun
    private var session: Session { run.session }

    init(_ run: MoveRun) { self.run = run }

    /// `--back`; returns the exit code.
    func returnStacks() throws(Failure) -> Int32 {
        let journal = run.journal
        let stacks = try run.chooseStacks(among: Set(journal.stages.keys)) { [path = run.file.path] in
            Failure(
                .notFound, "stack \($0) has not been moved from this Swarm", why: "\(path.printable) does not list it",
                try:
                    "on the host where it was moved, with the same --journal; if that journal is lost, conclave problem "
                    + "accept move-interrupted \($0) ends an interrupted move")
        }
        guard !stacks.isEmpty else {
            session.printNote("No stack has been moved from this Swarm")
            return 0
        }
        let moving = Set(journal.networks.map(\.name))
        let group = MoveGroup(of: stacks, among: journal.services.map { MoveGroup.Member($0.service, moving: moving) })
        guard group.stacks == stacks else {
            throw Failure(
                .conflict, "\(MoveRun.names(stacks)) can't go back alone", why: group.reasons.joined(separator: "; "),
                try: run.command("--back \(group.options)"))
        }
        // Only these need the cluster in order to get back.
        let inCluster = stacks.filter { [.starting, .moved, .returning].contains(journal.stages[$0]) }
        let leaderless = try LeaderlessReturn(run)
        run.recorder.isMuted = leaderless != nil
        if let leaderless {
            if !inCluster.isEmpty { try leaderless.confirmEnd(of: inCluster, returning: stacks) }
        } else if case let arrived = arrived(stacks), !arrived.isEmpty,
            run.report(try plan(for: arrived, examinesVolumes: true).objections)
        {
            throw Failure(.conflict, "nothing was taken back", try: "again, once the reasons above are gone")
        }
        guard !run.isDry else {
            for moved in journal.services(of: stacks) {
                let action = journal.stages[moved.stack] == .restored ? "leaves the cluster" : "returns to Swarm"
                session.print("service \(moved.name.printable): \(action)")
            }
            session.printNote("Nothing was changed (--dry-run)")
            return Session.changesPending
        }
        run.holdOn()
        let restored = stacks.filter { journal.stages[$0] == .restored }
        guard restored != stacks else { return try tellCluster(of: stacks) ? 0 : FailureCode.unavailable.exitCode }
        if !restored.isEmpty { _ = try tellCluster(of: restored) }
        return try takeBack(stacks.subtracting(restored), hasLeader: leaderless == nil)
    }

    /// Those of the stacks that may run in the cluster.
    private func arrived(_ stacks: Set<String>) -> Set<String> {
        stacks.filter { [.starting, .moved].contains(run.journal.stages[$0]) }
    }

    /// - Parameter examinesVolumes: searching volumes takes time, and serves only the objections.
    private func plan(for stacks: Set<String>, examinesVolumes: Bool) throws(Failure) -> ReturnPlan {
        var cluster = try run.readCluster(for: stacks)
        let containers = examinesVolumes ? ReturnPlan.containers(of: cluster.tasks) : []
        cluster.surveys = try run.survey(cluster.nodes, examining: containers)
        return ReturnPlan(for: stacks, in: run.journal, from: cluster, to: try run.swarm.readState())
    }

    /// Returns the exit code: 0 if Swarm runs the services again.
    ///
    /// - Parameter hasLeader: if not, a person has ended the cluster's tasks.
    func takeBack(_ stacks: Set<String>, hasLeader: Bool = true) throws(Failure) -> Int32 {
        session.printNote("Taking \(MoveRun.names(stacks)) back to Swarm")
        do throws(Failure) {
            let arrived = arrived(stacks)
            if hasLeader, !arrived.isEmpty {
                let plan = try plan(for: arrived, examinesVolumes: false)
                // Stacks that run well are not stopped without a record. The others must get back even on a full disk.
                let isRunning = arrived.contains { run.journal.stages[$0] == .moved }
                try record(isNeeded: isRunning) { $0.record(plan, for: arrived) }
            }
            run.recorder.beginReturn(of: stacks)
            if hasLeader { try leaveCluster(stacks.filter { run.journal.stages[$0] == .returning }) }
            try record { $0.begin(.restoring, for: stacks) }
            return try restoreServices(stacks)
        } catch {
            session.reportFailure(error)
            throw Failure(
                error.code, "the way back has stopped, and services may be down",
                try: "continue it: \(command(for: stacks))")
        }
    }

    private func command(for stacks: Set<String>) -> String {
        run.command("--back \(MoveGroup(of: stacks, among: []).options)")
    }

    /// Each stage of the way back can be repeated from an older journal, and a move refuses to continue beside Swarm's
    /// new services.
    private func record(isNeeded: Bool = false, _ change: (inout MoveJournal) -> Void) throws(Failure) {
        do throws(Failure) { try run.file.update(change) } catch {
            guard !isNeeded else { throw error }
            session.printWarning("\(error.message): \(error.why)")
        }
    }

    // MARK: - The stages

    private func leaveCluster(_ stacks: Set<String>) throws(Failure) {
        guard !stacks.isEmpty else { return }
        let services = run.journal.services(of: stacks)
        let names = Set(services.map(\.name))
        session.printNote("Removing the cluster's services")
        try removeServices(named: names)
        let left = try run.awaitEnd(of: services) { (ask) throws(Failure) in
            let live = try run.listTasks(of: services, ask).filter { !$0.hasEnded }
            // A node that is down never confirms the end.
            let down =
                run.ignoresDownNodes
                ? try NodeCommands.allNodes(session).filter { $0.status?.state != .ready } : []
            return live.first { task in !down.contains { $0.id == task.nodeID } }.map {
                "task \($0.name) has not ended"
            }
        }
        if let left {
            throw Failure(
                .timedOut, "the cluster's tasks have not ended", why: left,
                try: "bring its node back; or --back --force, if that host is switched off")
        }
        session.printNote("Removing the cluster's networks")
        let networks = run.journal.movingNetworks(of: stacks)
        try removeNetworks(named: networks)
        let foreign = try run.swarm.readState().networks.filter(\.mustMove).map(\.name)
        let ids = Set(services.map(\.ownID.description))
        try run.awaitEngines(toDrop: ids, of: stacks, networks: networks.subtracting(foreign))
    }

    @discardableResult
    private func removeServices(named names: Set<String>) throws(Failure) -> [Service] {
        let services = try run.listServices().filter { names.contains($0.name) }
        for service in services {
            run.recorder.repeatIfDue()
            _ = try session.askDaemon(.deleteService(.named(service.id.description)))
        }
        return services
    }

    private func removeNetworks(named names: Set<String>) throws(Failure) {
        let own = StackNetworks(session)
        for network in try NetworkCommands.listNetworks(ListObjects(), session).compactMap(\.network)
        where names.contains(network.name) && network.id != .none {
            run.recorder.repeatIfDue()
            try own.remove(network, until: .now + .seconds(10))
        }
    }

    /// The last stage. A cluster that had no leader still has the services, and would start them beside Swarm's.
    ///
    /// - Returns: whether the cluster was reached. If not, the journal keeps the stacks for a later `--back`.
    private func tellCluster(of stacks: Set<String>) throws(Failure) -> Bool {
        do throws(Failure) {
            guard !run.recorder.isMuted else { throw Failure(.unavailable, "no leader answers") }
            // What Swarm no longer has may have been moved by hand since, and then exists only in the cluster.
            let swarm = try run.swarm.readState()
            let names = Set(run.journal.services(of: stacks).map(\.name)).intersection(swarm.services.map(\.name))
            for service in try removeServices(named: names) {
                session.printNote("Removed service \(service.name) from the cluster")
            }
            let networks = swarm.networks.filter(\.mustMove).map(\.name)
            try removeNetworks(named: run.journal.movingNetworks(of: stacks).intersection(networks))
            try run.recorder.endMove(of: stacks)
        } catch {
            session.printWarning(
                "the cluster does not know that Swarm runs \(MoveRun.names(stacks)) (\(error.message)), and may start "
                    + "its own tasks again. As soon as it has a leader, and before you start its other daemons, run: "
                    + command(for: stacks))
            return false
        }
        try record { $0.forget(stacks) }
        return true
    }

    private func restoreServices(_ stacks: Set<String>) throws(Failure) -> Int32 {
        var swarm = try run.swarm.readState()
        let present = Set(swarm.services.map(\.name))
        let missing = run.journal.services(of: stacks).filter { !present.contains($0.name) }
        // A move that was taken back at once may have left them stopping.
        try run.awaitSwarmTasks(of: missing, in: &swarm)
        session.printNote("Creating Swarm's networks and services")
        for network in run.journal.networks(of: stacks)
        where !swarm.networks.contains(where: { $0.name == network.name }) {
            run.recorder.repeatIfDue()
            try run.swarm.createNetwork(network.creation)
        }
        let proxies = missing.filter(\.isProxy)
        let others = missing.filter { !$0.isProxy }
        try create(others, in: swarm)
        if !proxies.isEmpty {
            _ = try awaitHealth(of: others, isBrief: true)
            try create(proxies, in: swarm)
        }
        session.printNote("Waiting until they are healthy")
        let lacks = try awaitHealth(of: run.journal.services(of: stacks), isBrief: false)
        try releasePins(stacks)
        try record { $0.begin(.restored, for: stacks) }
        _ = try tellCluster(of: stacks)
        guard lacks.isEmpty else {
            let why = lacks.joined(separator: "; ")
            session.reportFailure(
                Failure(
                    .unspecified, "Swarm has the services again, but not all are healthy", why: why,
                    try: "docker service ls"))
            return 1
        }
        session.printNote("Swarm runs \(MoveRun.names(stacks)) again")
        return 0
    }

    private func create(_ services: [MovedService], in swarm: SwarmState) throws(Failure) {
        let logins = try? RegistryLogins.ofUser()
        for moved in services {
            run.recorder.repeatIfDue()
            // The image is on its nodes, so a login that can't be read does not hold the service up.
            let login = try? logins?.login(for: ImageName(moved.service.image).registry, warn: { _ in })
            try naming(piece: "service \(moved.name)") { () throws(Failure) in
                try run.swarm.createService(moved.swarmService(in: swarm, isPinned: true), login: login)
            }
        }
    }

    /// Only a service with data stays pinned. Swarm leaves a task alone if its node meets the new constraints.
    private func releasePins(_ stacks: Set<String>) throws(Failure) {
        let swarm = try run.swarm.readState()
        for moved in run.journal.services(of: stacks) {
            guard let held = swarm.services.first(where: { $0.name == moved.name }),
                held.constraints == moved.swarmService(in: swarm, isPinned: true).constraints,
                held.id != moved.service.id
            else { continue }
            run.recorder.repeatIfDue()
            let kept = moved.swarmService(in: swarm, isPinned: false).constraints
            if kept != held.constraints { try run.swarm.setConstraints(kept, of: held.id) }
            guard moved.keepsData, !moved.homes.isEmpty else { continue }
            session.printNote(
                "Service \(moved.name) is pinned to \(moved.nodes.map(swarm.hostname(of:)).joined(separator: ", ")), "
                    + "which has its data; docker stack deploy removes that constraint")
        }
    }

    private func awaitHealth(of services: [MovedService], isBrief: Bool) throws(Failure) -> [String] {
        var swarm = try run.swarm.readState()
        let names = Dictionary(swarm.services.map { ($0.id, $0.name) }) { first, _ in first }
        return try run.awaitHealth(of: services, isBrief: isBrief) { () throws(Failure) in
            try run.swarm.readTasks(into: &swarm)
            return swarm.tasks.map {
                Readiness.Sighting(service: names[$0.serviceID] ?? "", id: $0.id, state: $0.state, error: $0.error)
            }
        }
    }
}
