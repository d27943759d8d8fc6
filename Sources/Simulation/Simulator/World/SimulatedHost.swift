import Bytes
import Model
import SimulatedDisks

/// A machine: its disk, its memory, its clocks, the tasks that run on it. Outlives the daemons on it.
package final class SimulatedHost {
    package unowned let world: SimulatedWorld
    package let index: Int
    package let name: String
    package let files = SimulatedFiles()
    package private(set) var isUp = true
    private(set) var boots = 1
    package private(set) var processes: [SimulatedProcess] = []
    /// Added to the time of each synchronisation, in microseconds: a slow disk.
    package var diskDelay: UInt64 = 0
    /// How long each piece of a helper thread's work waits for a processor, in microseconds.
    var threadDelay: UInt64 = 0
    /// The effect of the disk's next failing operation.
    enum DiskFault {
        /// The power fails during the operation.
        case power
        /// The process is killed during the operation.
        case kill
        /// The operation fails, and so do all later ones, until the process has exited because of that.
        case error
    }
    private(set) var diskFault: DiskFault?
    /// Programs of tasks, by task; kept until they are cleaned up.
    package internal(set) var programs: [TaskID: SimulatedProgram] = [:]
    /// The files that each task sees: path and content.
    package internal(set) var shown: [TaskID: [String: [UInt8]]] = [:]
    /// The files that each task is verifying.
    var staged: [TaskID: [String: [UInt8]]] = [:]
    /// The latest daemon's watch for opens of those files.
    weak var openWatch: SimulatedOpenWatch?
    /// The chance in a thousand that an undisturbed program fails by itself.
    package var failuresInThousand: UInt64 = 0
    /// Whether the container engine does not answer. Its containers run on.
    var isEngineDead = false
    /// When each slow pull ends, in world time, by the image's tag.
    var pullEnds: [String: UInt64] = [:]
    /// The daemon's crashes since power-on.
    var crashes: [Crash] = []
    /// What its TPM can decrypt, by credential; `nil`: it has none.
    var tpm: [Bytes: SecretBox]?
    /// The key below `/run`.
    var bootKey: SecretBox?
    /// The listeners, by port or path.
    var listeners: [SocketAddress: SimulatedListener] = [:]

    // Clocks: each host's clock has its own rate and its own origin.
    private let rate: Int64
    private let beginning: UInt64
    /// How far the wall clock is off, in microseconds.
    package var wallOffset: Int64 = 0
    /// How far the wall clock has been set beside that, in seconds: days that are skipped, or an operator's mistake.
    var wallShift: Int64 = 0

    init(_ world: SimulatedWorld, index: Int, name: String) {
        self.world = world
        self.index = index
        self.name = name
        rate = Int64(world.below(401)) - 200
        beginning = world.below(1_000_000_000)
        // On one host in four, the log has to write the zeros that it would otherwise reserve.
        files.canReserve = !beginning.isMultiple(of: 4)
    }

    /// How often the host changed its address.
    private var moves = 0
    package var address: String { "10.0.\(moves).\(index + 1)" }

    /// Changes the address. The host must be off, or its processes would not learn of the change.
    package func move() {
        precondition(!isUp, "\(name) gets another address while it runs")
        moves += 1
    }

    /// Microseconds of the monotonic clock, which drifts by at most 200 in a million.
    package var clock: UInt64 { beginning + UInt64(Int64(world.now) + Int64(world.now) * rate / 1_000_000) }

    /// The world time in which this host's clock advances by `microseconds`, rounded up.
    func worldTime(_ microseconds: UInt64) -> UInt64 {
        UInt64(Int64(microseconds) - Int64(microseconds) * rate / 1_000_000) + 1
    }

    package var wallClock: Timestamp {
        Timestamp(rawValue: UInt64((1_800_000_000 + wallShift) * 1_000_000 + Int64(world.now) + wallOffset) * 1000)
    }

    // MARK: - Processes and power

    package func makeProcess() -> SimulatedProcess {
        let process = SimulatedProcess(self)
        processes.append(process)
        return process
    }

    func removeProcess(_ process: SimulatedProcess) {
        processes.removeAll { $0 === process }
        files.releaseLocks()
    }

    /// Ends all processes at once and discards everything in memory. Peers are not notified.
    package func losePower() {
        isUp = false
        diskFault = nil
        for process in processes { process.vanish() }
        processes = []
        listeners = [:]
        programs = [:]
        crashes = []
        bootKey = nil
        shown = [:]
        staged = [:]
        files.crash(&world.random)
    }

    /// Carries out a fault that a disk operation of `process` has just triggered; returns whether the process died.
    @discardableResult
    func endsAtDisk(_ process: SimulatedProcess) -> Bool {
        guard let diskFault, files.disk.hasFailed else { return false }
        switch diskFault {
        case .power: losePower()
        case .kill:
            cancelDiskFault()
            process.kill()
        case .error: return false
        }
        return true
    }

    /// Cancels any planned fault, so that the disk works again.
    func cancelDiskFault() {
        diskFault = nil
        files.disk.clearFailures()
    }

    package func powerOn() {
        isUp = true
        boots += 1
    }

    /// Makes one of the disk's next `count` syncs fail.
    func failDisk(within count: UInt64, _ fault: DiskFault) {
        if diskFault == nil { failDisk(after: Int(world.below(count)), fault) }
    }

    /// Lets `count` renames succeed, and makes the disk fail right after the last one.
    func failDisk(afterRenames count: Int, _ fault: DiskFault) {
        guard diskFault == nil else { return }
        diskFault = fault
        files.disk.renamesLeft = count
    }

    /// Lets `count` calls succeed after the next reservation of space, and makes the disk fail then.
    func failDisk(afterReserving count: Int, _ fault: DiskFault) {
        guard diskFault == nil else { return }
        diskFault = fault
        files.disk.operationsAfterReserving = count
    }

    /// Lets `count` syncs of the disk succeed, and makes the next one fail.
    func failDisk(after count: Int, _ fault: DiskFault) {
        guard diskFault == nil else { return }
        diskFault = fault
        files.disk.forgetsUnsynced = fault == .error
        files.disk.failsAtSync = files.disk.syncs + count
    }
}
