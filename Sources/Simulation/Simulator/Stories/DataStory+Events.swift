import Model
import Node
import Platform
import Store
import Wire

/// The disks of a host apart from its state directory: its engine's, and the one with the mounted folders.
struct HostDisks {
    let engine: SimulatedEngineDisk
    let folders: [String: SimulatedFolder]

    init(of host: SimulatedHost) {
        engine = host.files.engineDisk
        folders = host.files.places
    }

    /// As provisioning leaves them, or as their mount points look without them.
    init(emptyOn host: SimulatedHost, shares: [String: SimulatedFolder]) {
        engine = SimulatedEngineDisk(identity: SimulatedFolder(on: host).identity)
        let paths = StoryStack.services.compactMap(\.mount).filter { $0.type == .bind }.map(\.source)
        folders = Dictionary(uniqueKeysWithValues: paths.map { ($0, shares[$0] ?? SimulatedFolder(on: host)) })
    }

    func mount(on host: SimulatedHost) {
        host.files.engineDisk = engine
        host.files.places = folders
    }

    func folder(of mount: Mount) -> SimulatedFolder? {
        mount.type == .bind ? folders[mount.source] : engine.volumes[mount.source]
    }

    var rows: Set<UInt64> { Set((Array(engine.volumes.values) + folders.values).flatMap(\.rows)) }
}

// MARK: - Events

extension DataStory {
    func perform(_ event: StoryEvent) throws(Failure) {
        switch event {
        case .sameDeploy: try deployStacks()
        case .newVariable: try deployChange { $0.variable += 1 }
        case .newImage: try deployChange { $0.image += 1 }
        case .newFiles: try deployChange { $0.files += 1 }
        case .rebuiltTag:
            world.build += 1
            try deployChange { $0.lookup += 1 }
        // A stack that has had only one deploy refuses.
        case .rollback: for stack in StoryStack.all { try ask(.rollBackStack(RollBackStack { $0.stack = stack.name })) }
        case .rotation: try rotateSecret()
        case .scaling: try scaleDown { () throws(Failure) in try cluster.advanceSeconds(world.pick([0, 3, 70])) }
        case .stop: try stopAndStart()
        case .restart: try steerStacks(.restart)
        case .crash:
            for service in StoryStack.services { judge.programs(of: service.name).first?.program.exit(1, 1000) }
        case .missingImage: try deployBadly(.missing)
        case .wrongProcessor: try deployBadly(.processor)
        case .takenPort: try deployBadly(.port)
        case .failingMount: try deployBadly(.mount)
        case .slowPull: try deployBadly(.slow)
        case .newLeader: try changeLeader()
        case .redeploy: try redeploy()
        case .week: try passWeek()
        case .backup: backup = try takeBackup()
        case .drain: try drain(chooseHost())
        case .lateDisk: try bootWithoutDisks(chooseHost())
        case .missingShare: try bootWithoutShares(chooseHost())
        case .partition:
            cluster.isolate(chooseHost())
            endTrouble = { [world] in world.cuts = [] }
        case .removal: try removeNode(chooseHost())
        case .restore: try restoreCluster(beforeRestoring: forgetLostRows)
        case .reboot: try restart(chooseHost()) {}
        case .remadeFolder: remakeFolders(on: chooseHost().host)
        case .reinstall: try reinstall(chooseHost(), keepsData: false)
        case .lostState: try reinstall(chooseHost(), keepsData: true)
        case .move: try moveData()
        }
    }

    /// The host of a migration that runs, or else of some service.
    private func chooseHost() -> SimulatedNode {
        let migrating = StoryStack.all.flatMap { judge.programs(of: $0.migration) }.map(\.node)
        let serving = StoryStack.services.flatMap { judge.programs(of: $0.name) }.map(\.node)
        let node = world.pick([migrating, serving, hosts].first { !$0.isEmpty } ?? [])
        cluster.noteInStory("it hits \(node.host.name)")
        return node
    }

    // MARK: - Commands

    private func deployChange(_ change: (inout StoryRelease) -> Void) throws(Failure) {
        release.flaw = nil
        change(&release)
        try deployStacks()
    }

    /// Each stack has every failure action with and without a ratio that tolerates the failure.
    private func deployBadly(_ flaw: ImageFlaw) throws(Failure) {
        badDeploys += 1
        let pace = 1 + Int(world.below(6))
        try deployChange { release in
            release.image += 1
            release.flaw = flaw
            release.pace = pace
        }
    }

    /// It is refused while an earlier rollout goes on.
    private func rotateSecret() throws(Failure) {
        var replace = ReplaceSecret()
        replace.reference = StoryStack.secret
        replace.value = newValue()
        var rollout = RolloutSpec()
        rollout.pace = UpdateConfig()
        rollout.pace?.parallelism = 0
        rollout.pace?.monitorMilliseconds = 1000
        replace.change = VersionChange { $0.rollout = rollout }
        try ask(.replaceSecret(replace))
    }

    private func scaleDown(while work: () throws(Failure) -> Void) throws(Failure) {
        // A service that has no task starts with its present spec, whatever that is.
        if hasDeployedBadly { mayLackGoodSpec = true }
        try scaleServices(to: 0)
        try work()
        try scaleServices(to: 1)
    }

    private func scaleServices(to replicas: UInt64) throws(Failure) {
        for service in StoryStack.services {
            var replace = ReplaceService()
            replace.reference = service.name
            replace.replicas = replicas
            try require(.replaceService(replace))
        }
    }

    private func stopAndStart() throws(Failure) {
        try steerStacks(.stop)
        try cluster.advanceSeconds(world.pick([0, 3, 70]))
        if world.pick([false, true]) { return try steerStacks(.start) }
        // A deploy gives a stopped service its present spec, whatever that is.
        if hasDeployedBadly { mayLackGoodSpec = true }
        try deployStacks()
    }

    private func steerStacks(_ action: StackAction) throws(Failure) {
        for stack in StoryStack.all {
            try require(
                .steerStack(
                    SteerStack {
                        $0.stack = stack.name
                        $0.action = action
                    }))
        }
    }

    private func redeploy() throws(Failure) {
        for service in StoryStack.services {
            let isSound = judge.programs(of: service.name).contains { node, program in
                guard let mount = service.mount else { return true }
                return HostDisks(of: node.host).folder(of: mount) === program.mounts?.folders[mount.target]
            }
            judge.noteRemoval(of: service, isSound: isSound && !isTroubled)
        }
        for name in StoryStack.all.flatMap({ $0.specs(of: release) }).map(\.name) {
            try ask(.deleteService(DeleteObject { $0.reference = name }))
        }
        try cluster.advanceSeconds(world.pick([0, 3]))
        release.flaw = nil
        isNewlyCreated = true
        try deployStacks()
    }

    private func drain(_ node: SimulatedNode) throws(Failure) {
        try setAvailability(.drain, of: node)
        endTrouble = { [unowned self] () throws(Failure) in try setAvailability(.active, of: node) }
    }

    /// Follows the manual: scale down, copy, `volume move`, scale up.
    private func moveData() throws(Failure) {
        let source = chooseHost()
        let target = world.pick(hosts.filter { $0 !== source })
        try scaleDown { () throws(Failure) in
            // A node that is cut off stops its programs only later.
            try cluster.advanceSeconds(3)
            let moved = StoryStack.services.filter { copyData(of: $0, from: source.host, to: target.host) }
            try cluster.advanceSeconds(12)
            for service in moved {
                var change = ChangeVolume()
                change.volume = service.mount?.source ?? ""
                change.node = target.host.name
                try ask(.changeVolume(change))
            }
        }
    }

    private func copyData(of service: StoryService, from source: SimulatedHost, to target: SimulatedHost) -> Bool {
        guard let mount = service.mount, let data = HostDisks(of: source).folder(of: mount), !data.isShare,
            judge.isComplete(data, for: service), judge.programs(of: service.name).isEmpty,
            lateDisks[target.name] == nil
        else { return false }
        let copy = HostDisks(of: target).folder(of: mount) ?? SimulatedFolder(on: target)
        copy.files = data.files
        if mount.type == .volume { target.files.engineDisk.volumes[mount.source] = copy }
        return true
    }

    // MARK: - Hosts and their disks

    private func passWeek() throws(Failure) {
        // The earlier volumes must be a week old, and then be swept.
        try cluster.advanceSeconds(5)
        for node in cluster.nodes { node.host.wallShift += 8 * 86_400 }
        try cluster.advanceSeconds(65)
    }

    private func reinstall(_ node: SimulatedNode, keepsData: Bool) throws(Failure) {
        try keepQuorum(without: node)
        try restart(node) {
            node.loseDisk()
            guard !keepsData else { return }
            lateDisks[node.host.name] = nil
            HostDisks(emptyOn: node.host, shares: shares).mount(on: node.host)
        }
        try joinAgain(node)
    }

    private func forgetLostRows() {
        let disks = hosts.map { HostDisks(of: $0.host) } + lateDisks.values
        judge.forgetRows(notAmong: disks.reduce(into: Set(shares.values.flatMap(\.rows))) { $0.formUnion($1.rows) })
    }

    private func bootWithoutDisks(_ node: SimulatedNode) throws(Failure) {
        let host = node.host
        try restart(node) {
            lateDisks[host.name] = lateDisks[host.name] ?? HostDisks(of: host)
            HostDisks(emptyOn: host, shares: shares).mount(on: host)
        }
        endTrouble = { [unowned self] in
            // The operator mounts the disks, and restarts the engine.
            guard let disks = lateDisks.removeValue(forKey: host.name) else { return }
            host.killPrograms()
            host.files.engineDisk = disks.engine
            for (path, folder) in disks.folders where shares[path] == nil { host.files.places[path] = folder }
        }
    }

    private func bootWithoutShares(_ node: SimulatedNode) throws(Failure) {
        let host = node.host
        try restart(node) { for path in shares.keys.sorted() { host.files.places[path] = SimulatedFolder(on: host) } }
        endTrouble = { [shares] in host.files.places.merge(shares) { $1 } }
    }

    /// A program that runs keeps the folder that was deleted.
    private func remakeFolders(on host: SimulatedHost) {
        // Nothing can guard the moment between a node's last look at a folder and the engine's mount of it.
        for program in host.programs.values where !program.isStarted && program.mounts != nil {
            let service = StoryStack.services.first { $0.name == program.launch.serviceName }
            if let service, service.mount?.type == .bind { judge.excuse(service.name) }
        }
        for path in host.files.places.keys.sorted() where shares[path] == nil {
            host.files.places[path] = SimulatedFolder(on: host)
        }
    }
}

extension SimulatedHost {
    fileprivate func killPrograms() {
        for (_, program) in programs.sorted(by: { $0.key < $1.key }) where program.isAlive { program.exit(137, 0) }
    }
}
