import Disks
import Model
import Seams

/// A machine: its disk, its memory, its clocks, the tasks that run on it. Outlives the daemons on it.
package final class SimulatedHost {
    package unowned let world: SimulatedWorld
    package let place: Int
    package let name: String
    package let files = SimulatedFiles()
    package private(set) var isUp = true
    package private(set) var processes: [SimulatedProcess] = []
    /// Added to the time of each synchronisation, in microseconds: a slow disk.
    package var diskDelay: UInt64 = 0
    /// What comes of the disk's next failing operation.
    enum DiskFault {
        /// The power goes in the middle of it.
        case power
        /// The process is killed in the middle of it.
        case kill
        /// It fails, as all do from then on, until the process has ended because of that.
        case error
    }
    private(set) var diskFault: DiskFault?
    /// Programs of tasks, by task; kept until they are cleaned up.
    package internal(set) var programs: [TaskID: SimulatedProgram] = [:]
    /// What the tasks' file systems show: path and content.
    package internal(set) var shown: [TaskID: [String: [UInt8]]] = [:]
    /// Of a program that runs undisturbed: the chance in a thousand that it fails by itself.
    package var failuresInThousand: UInt64 = 0
    /// What its daemon has crashed in, since the power came.
    var crashes: [Crash] = []
    /// What listens here, by port or path.
    var listeners: [SocketAddress: SimulatedListener] = [:]

    // Clocks: each host's runs at its own rate, from its own beginning.
    private let rate: Int64
    private let beginning: UInt64
    /// How far the wall clock is off, in microseconds.
    package var wallOffset: Int64 = 0

    init(_ world: SimulatedWorld, place: Int, name: String) {
        self.world = world
        self.place = place
        self.name = name
        rate = Int64(world.below(401)) - 200
        beginning = world.below(1_000_000_000)
    }

    /// How often it got another address.
    private var moves = 0
    package var address: String { "10.0.\(moves).\(place + 1)" }

    /// Gets another address. Without power, or what runs here would not know of it.
    package func move() {
        precondition(!isUp, "\(name) gets another address while it runs")
        moves += 1
    }

    /// Microseconds of the monotonic clock, which drifts by at most 200 in a million.
    package var clock: UInt64 { beginning + UInt64(Int64(world.now) + Int64(world.now) * rate / 1_000_000) }

    /// How long the world takes for what this host's clock takes `microseconds` for, rounded up.
    func worldTime(_ microseconds: UInt64) -> UInt64 {
        UInt64(Int64(microseconds) - Int64(microseconds) * rate / 1_000_000) + 1
    }

    package var wallClock: Timestamp {
        Timestamp(rawValue: UInt64(Int64(1_800_000_000_000_000) + Int64(world.now) + wallOffset) * 1000)
    }

    // MARK: - Processes and power

    package func makeProcess() -> SimulatedProcess {
        let process = SimulatedProcess(self)
        processes.append(process)
        return process
    }

    func ended(_ process: SimulatedProcess) {
        processes.removeAll { $0 === process }
        files.releaseLocks()
    }

    /// Everything that runs here is gone at once, and what was only in memory with it. Nobody is told.
    package func losePower() {
        isUp = false
        diskFault = nil
        for process in processes { process.vanish() }
        processes = []
        listeners = [:]
        programs = [:]
        crashes = []
        shown = [:]
        files.crash(&world.random)
    }

    /// Whether an operation of the disk that `process` has just asked for was its last.
    @discardableResult
    func endsAtDisk(_ process: SimulatedProcess) -> Bool {
        guard let diskFault, files.disk.hasFailed else { return false }
        switch diskFault {
        case .power: losePower()
        case .kill:
            keepDisk()
            process.kill()
        case .error: return false
        }
        return true
    }

    /// The disk goes on, whatever was planned for it.
    func keepDisk() {
        diskFault = nil
        files.disk.mend()
    }

    package func powerOn() { isUp = true }

    /// One of the next `count` synchronisations of the disk is the last.
    func failDisk(within count: UInt64, _ fault: DiskFault) {
        if diskFault == nil { failDisk(after: Int(world.below(count)), fault) }
    }

    /// So many synchronisations of the disk succeed, and the next one is the last.
    func failDisk(after count: Int, _ fault: DiskFault) {
        guard diskFault == nil else { return }
        diskFault = fault
        files.disk.forgetsUnsynced = fault == .error
        files.disk.failsAtSync = files.disk.syncs + count
    }
}
