import Bytes
import DriverContract
import Model
import Platform

/// What the simulated programs do with their files, as a scenario defines it.
protocol ProgramBehaviour: AnyObject {
    /// The task's files have changed to these, by path.
    func filesShown(_ files: [String: [UInt8]], to task: TaskID, on host: SimulatedHost)
    /// The exit code of a command inside a task; `staged` are the files that wait for verification.
    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32
    /// The task's program has started, and reads its files.
    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost)
    /// The task's program is sent a signal or a command to read its files again.
    func programTold(_ task: TaskID, on host: SimulatedHost)
    /// Carries out a hook; returns the reason for a failure.
    func runHook(_ program: String, value: [UInt8]) -> String?
    /// The files in a task's writable mounts, by their paths in the task. The program may have ended.
    func writtenFiles(of program: SimulatedProgram, on host: SimulatedHost) -> [String: [UInt8]]
}

extension ProgramBehaviour {
    func writtenFiles(of program: SimulatedProgram, on host: SimulatedHost) -> [String: [UInt8]] { [:] }
}

/// Hooks that take a moment, and may be killed before or after they have had their effect.
final class SimulatedHooks: Hooks {
    private let process: SimulatedProcess

    init(_ process: SimulatedProcess) { self.process = process }

    func absence(ofDriver name: String) -> String? {
        SimulatedDrivers.names.contains(name) || server(of: name) != nil ? nil : "a simulated host has no such driver"
    }

    func checking(by name: String, isOfDriver: Bool) -> DriverTraits.Checking {
        isOfDriver && server(of: name) != nil ? .regularly : .never
    }

    private func server(of driver: String) -> SimulatedServer? {
        process.world.server.flatMap { $0.product.rawValue == driver ? $0 : nil }
    }

    func runHook(_ launch: HookLaunch, done: @escaping (HookEnd) -> Void) -> () -> Void {
        let world = process.world
        guard launch.hook != TokenContract.name else { return verifyToken(launch, done: done) }
        if launch.isOfDriver, let server = server(of: launch.hook) {
            return SimulatedUserRotator.runDriver(launch, at: server, in: process, done: done)
        }
        var failure: String? = "it was killed"
        var isKilled = false
        // A hook is a process of its own, and goes on while its daemon stands still.
        world.plan(after: world.below(20_000), in: process, isTurn: false) {
            if !isKilled, let watch = world.watchHook {
                watch(launch)
                failure = nil
            }
            guard !isKilled, let behaviour = world.behaviour, let value = launch.value else { return }
            failure = behaviour.runHook(launch.program, value: unsafe value.borrow { unsafe [UInt8]($0) })
        }
        world.plan(after: 20_000 + world.below(200_000), in: process) {
            var end = HookEnd(failure: failure.map { Fault(text: $0) })
            if failure == nil, launch.isOfDriver {
                end.files = SimulatedDrivers.output(of: launch, number: world.events)
            }
            done(end)
        }
        return { isKilled = true }
    }

    /// A simulated token is the lines of its own claims, and its signature is always right.
    private func verifyToken(_ launch: HookLaunch, done: @escaping (HookEnd) -> Void) -> () -> Void {
        var end = HookEnd(failure: nil)
        end.files[launch.collected[0]] = launch.value
        process.world.plan(after: process.world.below(200_000), in: process) { [end] in done(end) }
        return {}
    }
}
