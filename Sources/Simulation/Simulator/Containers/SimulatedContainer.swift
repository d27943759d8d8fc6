import Containers
import Text

/// A container of the simulated engine, with its program.
final class SimulatedContainer {
    enum Program: Equatable {
        case unstarted, alive
        case exited(Int32)
    }

    let id: String
    let process: RecordedProcess
    unowned let task: SimulatedContainerTask
    private unowned let simulation: ContainerSimulation
    var networks: [String]
    private(set) var program = Program.unstarted
    /// The state that the engine reports, which lags behind the program's exit.
    var status = "created"
    /// Set by the daemon that watches the program.
    var exited: (() -> Void)?
    /// A paused program takes its signals only when it is unpaused.
    var isPaused = false {
        didSet { if !isPaused, let code = pendingExit.take() { exit(code) } }
    }
    private var pendingExit: Int32?

    init(_ simulation: ContainerSimulation, _ task: SimulatedContainerTask, number: Int) {
        self.simulation = simulation
        self.task = task
        id = "c\(number)"
        process = RecordedProcess(pid: Int32(number), startTime: simulation.milliseconds)
        networks = task.networks.filter { $0 == task.needs.firstNetwork }
    }

    /// As with Podman, a container that is being removed shows the exit code 0.
    var json: JSON {
        var state: JSONObject = [
            "Status": JSON(status), "Running": JSON(status == "running"), "Pid": JSON(process.pid),
        ]
        if case .exited(let code) = program, status == "exited" { state["ExitCode"] = JSON(code) }
        return ["Id": JSON(id), "State": .object(state), "Config": ["StopSignal": JSON(task.stopSignal)]]
    }

    func startProgram() {
        program = .alive
        status = "running"
        task.programStarted(in: self)
        if let lifetime = task.lifetime { simulation.after(lifetime) { self.exit(self.simulation.pick([0, 3])) } }
    }

    /// Returns whether the program was alive.
    func signal(_ number: Int32) -> Bool {
        guard program == .alive else { return false }
        if number == 9 {
            exit(137)
        } else if task.heedsStopSignal {
            simulation.after(simulation.below(500)) { self.exit(42) }
        }
        return true
    }

    /// Ends the program even if it is paused.
    func destroyProgram() {
        isPaused = false
        exit(137)
    }

    private func exit(_ code: Int32) {
        guard program == .alive else { return }
        if isPaused {
            pendingExit = code
            return
        }
        program = .exited(code)
        if let exited = exited.take() { simulation.after(0, exited) }
        simulation.after(simulation.pick([0, 5, 200])) { if self.status == "running" { self.status = "exited" } }
    }
}
