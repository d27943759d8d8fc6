import Bytes
import Model
import Node
import Platform
import Store
import Wire

// MARK: - Databases that are slow to stop

extension ClusterSimulation {
    private enum Trouble: CaseIterable {
        case update, partition, powerCut, drain, redeploy, scaling, badUpdates, rebuild, wrongTag
    }

    /// The services: with a volume, with a bind mount, with a volume for each slot, with one replica and with two but no
    /// mount, and one that starts first.
    private static let sizes: KeyValuePairs<String, Int> = [
        "db": 1, "files": 1, "shard": 2, "solo": 1, "plain": 2, webName: 3,
    ]
    private static let folder = "/srv/files"
    private static let login = "registry-login"
    private static let webName = SimulatedUser.startFirst + "web"

    /// Puts services with volumes through every kind of trouble, in an order that the seed chooses (M1 to M7).
    package func keepDataThroughTrouble() throws(Failure) {
        for user in users { user.isEnding = true }
        for node in nodes { node.isOutdated = false }
        let checks = VolumeChecks(self)
        world.behaviour = checks
        world.hasDatabases = true
        world.build = 1
        world.volumesOfImage = { _ in [VolumeChecks.unnamedTarget: [:]] }
        for node in nodes { node.host.files.places[Self.folder] = SimulatedFolder(on: node.host) }
        try startCluster("--volumes --seed \(seed)")
        try renewLogin()
        for (name, size) in Self.sizes where name != Self.webName { checks.replicas[name] = size }
        try createServices(release: 0)
        var release = 0
        try awaitRelease(release, checks)
        for trouble in Trouble.allCases.shuffled(using: &world.random) {
            let home = workers.first { $0.host.name == checks.data["data"] } ?? workers[0]
            noteInStory("trouble: \(trouble); the database is on \(home.host.name)")
            switch trouble {
            case .update, .partition, .powerCut:
                if trouble == .partition { isolate(home) }
                if trouble == .powerCut { home.host.losePower() }
                try advanceSeconds(trouble == .update ? 0 : world.pick([2, 12, 30]))
                release += 1
                try updateServices(release: release)
                try advanceSeconds(world.pick([0, 3, 20]))
                heal()
            case .drain: try drain(home, checks)
            case .redeploy:
                for (name, _) in Self.sizes {
                    _ = try awaitReply(managers[0], .deleteService(DeleteObject { $0.reference = name }))
                }
                try createServices(release: release)
            case .scaling:
                for factor in [0, 1] {
                    for (name, size) in Self.sizes {
                        let scale = ReplaceService {
                            $0.reference = name
                            $0.replicas = UInt64(size * factor)
                        }
                        _ = try awaitReply(managers[0], .replaceService(scale))
                    }
                    try advanceSeconds(1)
                }
            case .badUpdates: try failAndRollBack(to: release)
            case .rebuild:
                world.build += 1
                for (name, _) in Self.sizes { checks.programs(of: name).first?.program.exit(1, 1000) }
                try advanceSeconds(1)
            case .wrongTag: try deployWrongTag(after: release, checks)
            }
            try awaitRelease(release, checks)
            if trouble == .update { try checkSpread(checks) }
        }
    }

    /// The registry's token expires, and the next deploy brings another.
    private func renewLogin() throws(Failure) {
        let token = SecretBox(text: "token-\(world.now)")
        let spec = SecretSpec {
            $0.name = Self.login
            $0.labels[SecretSpec.registryLabel] = "registry"
        }
        let isFirst = exchange(&world.login, with: token) == nil
        _ = try awaitReply(
            managers[0],
            isFirst
                ? .putSecret(
                    PutSecret {
                        $0.spec = spec
                        $0.value = token
                    })
                : .replaceSecret(
                    ReplaceSecret {
                        $0.reference = Self.login
                        $0.value = token
                    }))
    }

    private func deployWrongTag(after release: Int, _ checks: VolumeChecks) throws(Failure) {
        let running = Self.sizes.flatMap { checks.programs(of: $0.key).map(\.program) }
        try renewLogin()
        try updateServices(release: release, tag: "typo")
        try advanceSeconds(20)
        if let lost = running.first(where: { $0.isStopping }) {
            throw failure("M5: \(lost.launch.name) was stopped for an image that does not exist")
        }
        try rollBackServices(to: release)
    }

    private func createServices(release: Int) throws(Failure) {
        for (name, size) in Self.sizes {
            _ = try awaitReply(managers[0], .putService(PutService { $0.spec = Self.spec(name, size, release) }))
        }
    }

    private func updateServices(release: Int, isBad: Bool = false, tag: String = "1") throws(Failure) {
        for (name, size) in Self.sizes {
            var spec = Self.spec(name, size, release, isBad: isBad)
            spec.task?.container?.image = "db:\(tag)"
            _ = try awaitReply(
                managers[0],
                .replaceService(
                    ReplaceService {
                        $0.reference = name
                        $0.spec = spec
                    }))
        }
    }

    private func drain(_ node: SimulatedNode, _ checks: VolumeChecks) throws(Failure) {
        func setAvailability(_ availability: Availability) throws(Failure) {
            let change = ChangeNode {
                $0.reference = node.host.name
                $0.availability = availability
            }
            _ = try awaitReply(managers[0], .changeNode(change))
        }
        var isShort: Bool { checks.programs(of: Self.webName).count { !$0.program.isStopping } < 3 }
        try setAvailability(.drain)
        try advance(
            for: 60, until: { isShort || !node.host.programs.values.contains(where: \.isAlive) },
            else: { "M3: \(node.host.name) keeps programs although it is drained" })
        guard !isShort else { throw failure("M3: a drain has stopped a start-first task before its successor ran") }
        try advanceSeconds(20)
        guard case .status(let status)? = try awaitReply(managers[0], .getStatus(GetStatus())).result,
            status.warnings.contains(where: { $0.contains("volume data is on node \(node.host.name)") })
        else { throw failure("M1: no problem says that the database waits for its volume") }
        try setAvailability(.active)
    }

    private func failAndRollBack(to release: Int) throws(Failure) {
        for attempt in 1...2 + Int(world.below(2)) {
            try updateServices(release: 100 + attempt, isBad: true)
            try advanceSeconds(world.pick([0, 2, 15]))
        }
        try rollBackServices(to: release)
    }

    private func rollBackServices(to release: Int) throws(Failure) {
        for (name, size) in Self.sizes {
            _ = try awaitReply(
                managers[0],
                .replaceService(
                    ReplaceService {
                        $0.reference = name
                        $0.rollback = true
                    }))
            let task = (try? leaderDaemon?.store?.findService(name))?.spec?.task
            let wanted = Self.spec(name, size, release).task
            guard task?.program == wanted?.program, task.map({ $0.isOfSameImage(as: wanted) }) == true else {
                throw failure("M4: \(name) has not returned to release \(release), which worked last")
            }
        }
    }

    private func checkSpread(_ checks: VolumeChecks) throws(Failure) {
        let counts = workers.map { worker in checks.programs(of: Self.webName).count { $0.node === worker } }
        guard (counts.max() ?? 0) - (counts.min() ?? 0) <= 1 else {
            throw failure("M3: an update leaves the spread \(counts)")
        }
    }

    /// Waits until exactly the replicas of the release run, and the managers know that it has worked.
    private func awaitRelease(_ release: Int, _ checks: VolumeChecks) throws(Failure) {
        func isWhole(_ name: String, _ size: Int) -> Bool {
            let programs = checks.programs(of: name).map(\.program)
            return programs.count == size && (try? leaderDaemon?.store?.findService(name))?.isUnproven == false
                && programs.allSatisfy {
                    !$0.isStopping && $0.launch.spec.program?.environment.first == "RELEASE=\(release)"
                }
        }
        for _ in 0..<180 {
            try advanceSeconds(1)
            if Self.sizes.allSatisfy(isWhole) { return }
        }
        throw failure(
            "M1: \(Self.sizes.filter { !isWhole($0.key, $0.value) }.map(\.key)) do not run release \(release)")
    }

    private static func spec(_ name: String, _ size: Int, _ release: Int, isBad: Bool = false) -> ServiceSpec {
        var program = ProgramSpec { $0.stopGraceMilliseconds = 6000 }
        program.environment = ["RELEASE=\(release)"] + (isBad ? ["BAD=1"] : [])
        if let volume = ["db": "data", "shard": "shard-{{.Task.Slot}}"][name] {
            program.mounts = [
                Mount {
                    $0.type = .volume
                    $0.source = volume
                    $0.target = "/data"
                }
            ]
        }
        if name == "files" {
            program.mounts = [
                Mount {
                    $0.type = .bind
                    $0.source = folder
                    $0.target = "/data"
                }
            ]
        }
        let container = ContainerSpec {
            $0.image = "db:1"
            $0.registry = SecretReference { $0.secretName = login }
        }
        var task = TaskSpec {
            $0.program = program
            $0.container = container
        }
        task.placement = Placement { $0.constraints = ["node.role==worker"] }
        let pace = UpdateConfig {
            $0.monitorMilliseconds = 1000
            $0.order = name == webName ? .startFirst : .stopFirst
        }
        return ServiceSpec {
            $0.name = name
            $0.task = task
            $0.update = pace
            $0.rollback = pace
            $0.replicated = ReplicatedMode { $0.replicas = UInt64(size) }
        }
    }
}
