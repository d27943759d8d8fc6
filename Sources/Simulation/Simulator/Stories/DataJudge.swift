import Model
import Node
import Platform
import Store
import Wire

/// The programs of a story, and its judge. It knows only which rows were written to which folders (M7 to M10).
final class DataJudge: ProgramBehaviour {
    /// A sequence of folders, each of which should have the rows of the one before.
    private struct Lineage: Hashable {
        var service: String
        var target: String
        /// Set for an unnamed volume that a new service of the same name does not get.
        var owner = ServiceID.none
    }

    /// A start without rows that the program's predecessor had, which no person has chosen.
    struct Loss {
        var service: StoryService
        var rows: Set<UInt64>
        var words: String
    }

    private unowned let cluster: ClusterSimulation
    private var expected: [Lineage: Set<UInt64>] = [:]
    private var lastRow: UInt64 = 0
    private(set) var losses: [Loss] = []
    /// The services whose next start a person has accepted, whatever it finds.
    private var excused: Set<String> = []
    /// The services that were created anew, and have not started yet.
    private var unstarted: Set<String> = []
    /// Whether a person has said that no migration runs on the silent nodes.
    var allowsSecondMigration = false

    private static let migrationMicroseconds: UInt64 = 6_000_000

    init(_ cluster: ClusterSimulation) { self.cluster = cluster }

    /// The programs of a service that run, with their nodes.
    func programs(of service: String) -> [(node: SimulatedNode, program: SimulatedProgram)] {
        cluster.nodes.flatMap { node in
            node.host.programs.values.filter { $0.isAlive && $0.isStarted && $0.launch.serviceName == service }
                .sorted { $0.launch.task < $1.launch.task }.map { (node, $0) }
        }
    }

    // MARK: - What programs do

    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost) {
        let name = program.launch.serviceName
        guard let service = StoryStack.services.first(where: { $0.name == name }) else {
            return startMigration(program, on: host)
        }
        for (target, folder) in (program.mounts?.folders ?? [:]).sorted(by: { $0.key < $1.key }) {
            checkWriters(of: folder, at: target, program, service)
            checkImageFiles(in: folder, at: target, program, service)
            let lineage = lineage(at: target, program, service)
            let missing = expected[lineage, default: []].subtracting(folder.rows)
            expected[lineage] = folder.rows
            guard !missing.isEmpty, !excused.contains(name) else { continue }
            let words = "\(name) has started on \(host.name) without \(missing.count) rows at \(target)"
            cluster.noteInStory(words)
            losses.append(Loss(service: service, rows: missing, words: words))
        }
        excused.remove(name)
        unstarted.remove(name)
        if service.kind != .pages { writeRow(by: program, service) }
    }

    /// Lets each service write, unless it is being replaced: a row that a start-first task adds to an image's files
    /// after its successor has got a new volume is reported as left behind, and can't be saved.
    func writeRows() {
        for service in StoryStack.services {
            let containers = cluster.leaderDaemon?.store.flatMap { store in
                store.service(named: service.name).map { store.tasks(of: $0.id).count(where: \.isAlive) }
            }
            let running = programs(of: service.name)
            guard containers == 1, running.count == 1, running[0].node.leaseEnd > cluster.world.now else { continue }
            writeRow(by: running[0].program, service)
        }
    }

    private func writeRow(by program: SimulatedProgram, _ service: StoryService) {
        guard service.kind != .still else { return }
        for (target, folder) in (program.mounts?.folders ?? [:]).sorted(by: { $0.key < $1.key }) {
            lastRow += 1
            folder.files["\(SimulatedFolder.rowPrefix)\(lastRow)"] = lastRow
            expected[lineage(at: target, program, service), default: []].insert(lastRow)
        }
    }

    private func lineage(at target: String, _ program: SimulatedProgram, _ service: StoryService) -> Lineage {
        let isOwn = target == "/data" && service.kind.unnamedTarget == target
        return Lineage(service: service.name, target: target, owner: isOwn ? program.launch.service : .none)
    }

    private func startMigration(_ program: SimulatedProgram, on host: SimulatedHost) {
        program.exit(0, Self.migrationMicroseconds)
        let other = programs(of: program.launch.serviceName).first {
            $0.program !== program && $0.program.launch.service == program.launch.service
        }
        guard let other, !allowsSecondMigration else { return }
        cluster.recordViolation(
            "M10: \(program.launch.name) starts on \(host.name), and runs on \(other.node.host.name)")
    }

    // MARK: - Demands

    private func checkWriters(
        of folder: SimulatedFolder, at target: String, _ program: SimulatedProgram, _ service: StoryService
    ) {
        guard !service.startsFirst || target == service.kind.unnamedTarget else { return }
        let others = programs(of: service.name).filter { $0.program !== program }
        guard others.contains(where: { $0.program.mounts?.folders[target] === folder }) else { return }
        cluster.recordViolation("M2: two tasks of \(service.name) write to \(target)")
    }

    private func checkImageFiles(
        in folder: SimulatedFolder, at target: String, _ program: SimulatedProgram, _ service: StoryService
    ) {
        guard service.kind == .pages || service.kind == .still, let image = program.mounts?.image,
            folder.files["index"] != StoryRelease.volumes(ofImage: image)[target]?["index"]
        else { return }
        cluster.recordViolation("M7: a volume hides the files of the image of \(service.name)")
    }

    func checkDeletion(of name: String, _ volume: SimulatedFolder) {
        if !volume.rows.isEmpty { cluster.recordViolation("M8: the written volume \(name) is deleted") }
    }

    /// Forgets the losses whose rows the service has again.
    func dropMendedLosses() {
        losses.removeAll { loss in
            programs(of: loss.service.name).contains { _, program in
                (program.mounts?.folders ?? [:]).values.contains { $0.rows.isSuperset(of: loss.rows) }
            }
        }
    }

    /// Whether a folder has all that a service has written at its own mount.
    func isComplete(_ folder: SimulatedFolder, for service: StoryService) -> Bool {
        let rows = expected[Lineage(service: service.name, target: service.mount?.target ?? "")] ?? []
        return !folder.files.isEmpty && folder.rows.isSuperset(of: rows)
    }

    // MARK: - What a person has chosen

    /// Accepts what a service has lost, and whatever its next task finds.
    func excuse(_ service: String) {
        excused.insert(service)
        losses.removeAll { $0.service.name == service }
    }

    /// A new service takes what it finds. It must find its data only if nothing was amiss when the old one was removed.
    func noteRemoval(of service: StoryService, isSound: Bool) {
        unstarted.insert(service.name)
        losses.removeAll { $0.service.name == service.name }
        if !isSound { excuse(service.name) }
    }

    /// A service that has never run has no data that the cluster could wait for.
    func excuseUnstarted() { for service in unstarted { excuse(service) } }

    /// A restored cluster can't miss what no disk has any more.
    func forgetRows(notAmong existing: Set<UInt64>) {
        expected = expected.mapValues { $0.intersection(existing) }
        losses.removeAll { $0.rows.isDisjoint(with: existing) }
    }

    func filesShown(_ files: [String: [UInt8]], to task: TaskID, on host: SimulatedHost) {}
    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32 {
        0
    }
    func programTold(_ task: TaskID, on host: SimulatedHost) {}
    func runHook(_ program: String, value: [UInt8]) -> String? { nil }
}

extension SimulatedFolder {
    fileprivate static let rowPrefix = "row"

    /// What programs have written to it.
    var rows: Set<UInt64> { Set(files.lazy.filter { $0.key.hasPrefix(Self.rowPrefix) }.map(\.value)) }
}
