import Model
import Platform

/// A chat and a monitor that note what the cluster sends them, and the programs of the scenarios that use them.
final class SimulatedReceiver: ProgramBehaviour {
    /// The messages that were delivered, as JSON.
    private(set) var messages: [String] = []
    /// When each heartbeat came, in seconds of world time.
    private(set) var heartbeats: [UInt64] = []
    var refusesMessages = false
    private unowned let world: SimulatedWorld

    /// The programs of the services with this prefix exit with 0 after two seconds.
    static let briefPrefix = "brief"

    init(_ world: SimulatedWorld) {
        self.world = world
        world.behaviour = self
        world.watchHook = { [unowned self] launch in
            if launch.program == "heartbeat" { heartbeats.append(self.world.now / 1_000_000) }
        }
    }

    func runHook(_ program: String, value: [UInt8]) -> String? {
        guard program == "notify" else { return nil }
        guard !refusesMessages else { return "the receiver answers with HTTP status 404" }
        messages.append(String(decoding: value, as: UTF8.self))
        return nil
    }

    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost) {
        if program.launch.serviceName.hasPrefix(Self.briefPrefix) { program.exit(0, 2_000_000) }
    }

    func filesShown(_ files: [String: [UInt8]], to task: TaskID, on host: SimulatedHost) {}
    func programTold(_ task: TaskID, on host: SimulatedHost) {}
    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32 {
        0
    }
}
