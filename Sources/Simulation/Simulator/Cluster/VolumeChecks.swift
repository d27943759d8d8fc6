import Model
import Platform

/// Programs that keep data in places, and check at each start that they are where it is, that they are alone with it, and
/// that they have their predecessor's image and unnamed volume (M1, M2, M6, M7).
final class VolumeChecks: ProgramBehaviour {
    private unowned let cluster: ClusterSimulation
    /// The host with each volume's data.
    private(set) var data: [String: String] = [:]
    /// The replicas of each stop-first service.
    var replicas: [String: Int] = [:]

    /// The program that has last started at each slot.
    private var latest: [String: SimulatedProgram] = [:]

    /// Where every image declares a volume.
    static let unnamedTarget = "/data/inner"

    /// How long a node must have been back before the managers can know of its programs.
    private static let returnMicroseconds: UInt64 = 1_000_000

    init(_ cluster: ClusterSimulation) { self.cluster = cluster }

    func programs(of service: String) -> [(node: SimulatedNode, program: SimulatedProgram)] {
        cluster.nodes.flatMap { node in
            node.host.programs.sorted { $0.key < $1.key }.map(\.value).filter {
                $0.isAlive && $0.isStarted && $0.launch.name.hasPrefix(service + ".")
            }.map { (node, $0) }
        }
    }

    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost) {
        let name = program.launch.name
        if program.launch.spec.program?.environment.contains("BAD=1") == true { program.exit(1, 300_000) }
        for (_, folder) in program.mounts?.folders ?? [:] { folder.files["data"] = 1 }
        for volume in program.places where data.updateValue(host.name, forKey: volume) ?? host.name != host.name {
            cluster.recordViolation("M1: \(name) starts on \(host.name), without the data of \(volume)")
        }
        if let earlier = latest[name] { checkUnnamedVolume(of: program, after: earlier, on: host) }
        if let earlier = latest.updateValue(program, forKey: name), earlier.launch.service == program.launch.service,
            earlier.launch.spec.program == program.launch.spec.program, earlier.image != program.image
        {
            cluster.recordViolation("M6: \(name) restarts with \(program.image) in place of \(earlier.image)")
        }
        let service = String(name.prefix { $0 != "." })
        guard let wanted = replicas[service] else { return }
        let now = cluster.world.now
        let others = programs(of: service).filter { node, other in
            other !== program
                && (node.host === host || node.leaseEnd > now && node.unleasedAt + Self.returnMicroseconds < now)
        }
        if let twin = others.first(where: { $0.program.launch.name == name }) {
            cluster.recordViolation("M2: \(name) starts on \(host.name), and still runs on \(twin.node.host.name)")
        }
        // An orphan that its returning node stops is no reason to hold back another slot.
        if others.count(where: { $0.node.unleasedAt <= $0.program.startedAt }) >= wanted {
            cluster.recordViolation("M2: \(name) starts beyond the \(wanted) replicas of its service")
        }
    }

    private func checkUnnamedVolume(
        of program: SimulatedProgram, after earlier: SimulatedProgram, on host: SimulatedHost
    ) {
        let target = Self.unnamedTarget
        guard let volume = earlier.mounts?.volumes[target], volume != program.mounts?.volumes[target],
            earlier.launch.keeping?.hasPeers == false || !earlier.places.isEmpty
        else { return }
        let name = program.launch.name
        guard let holder = cluster.nodes.first(where: { $0.host.files.engineDisk.volumes[volume] != nil }) else {
            return cluster.recordViolation("M7: the unnamed volume that \(name) last had is gone")
        }
        let isSuccessor =
            holder.host === host && earlier.launch.service == program.launch.service && earlier.image == program.image
        if isSuccessor || !program.places.isEmpty {
            cluster.recordViolation("M7: \(name) starts without its predecessor's unnamed volume")
        }
    }

    func filesShown(_ files: [String: [UInt8]], to task: TaskID, on host: SimulatedHost) {}
    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32 {
        0
    }
    func programTold(_ task: TaskID, on host: SimulatedHost) {}
    func runHook(_ program: String, value: [UInt8]) -> String? { nil }
}
