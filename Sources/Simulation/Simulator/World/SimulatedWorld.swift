import Bytes
import Model
import Platform

/// Hosts, the network between them and all future events, from one seed and in one thread.
///
/// Time is in microseconds. An event that belongs to a process is void once that process has ended; each such event is
/// a turn of the process's loop, as on Linux.
package final class SimulatedWorld {
    private struct Happening {
        var process: SimulatedProcess?
        /// Whether the event is a turn of the process's loop, or happens outside it, in its kernel.
        var isTurn: Bool
        var run: () -> Void
    }

    package var random: SplitMix
    private var schedule = Schedule<Happening>()
    package private(set) var hosts: [SimulatedHost] = []
    /// The number of events so far.
    package private(set) var events = 0
    /// One-way cuts, by the indices of the hosts.
    package var cuts: Set<[Int]> = []
    /// The range of one-way network latency, excluding transmission time, in microseconds.
    package var delays: ClosedRange<UInt64> = 100...400
    /// Whether one delay in a hundred is a hundred times as long, and data comes in pieces.
    package var isRough = false
    /// Called when a task's program has begun to run.
    package var started: ((SimulatedHost, SimulatedProgram) -> Void)?
    /// The programs that react to files, and the hooks; `nil`: none runs.
    weak var behaviour: (any ProgramBehaviour)?
    /// The database whose logins a driver rotates. Only with one do the daemons see which files are opened.
    var server: SimulatedServer?
    /// Sees what each hook is given, which then succeeds.
    var watchHook: ((HookLaunch) -> Void)?
    /// Whether the scenario lets container engines die, so that the daemons poll them.
    var hasMortalEngines = false
    /// Whether every program takes most of its grace period to stop, and engines report their volumes.
    var hasDatabases = false
    /// The most that an engine needs to take a request about volumes, and again to answer it, in microseconds.
    var engineDelay: UInt64 = 1000
    /// The paths at which an image declares volumes, each with the image's files there.
    var volumesOfImage: (String) -> [String: [String: UInt64]] = { _ in [:] }
    /// Called when a daemon has had a volume deleted.
    var volumeDeleted: ((String, SimulatedFolder) -> Void)?
    /// How many folders were made.
    var folders: UInt64 = 0
    /// The build that every image's tag names on the nodes now; 0: images have no identity.
    var build = 0
    /// The only login that the registry accepts; `nil`: it wants none.
    var login: SecretBox?
    /// The first invariant violation that a simulated part noticed, such as a wipe under a live task.
    package var wrong: String?
    /// How many results of templates were judged.
    var filledTemplates = 0
    /// Stands for an undiscovered bug: a daemon crashes in any work item for which this is true.
    var isFatal: (WorkItem) -> Bool = { _ in false }

    package init(seed: UInt64) { random = SplitMix(seed: seed) }

    package var now: UInt64 { schedule.now }

    package func makeHost(_ name: String) -> SimulatedHost {
        let host = SimulatedHost(self, index: hosts.count, name: name)
        hosts.append(host)
        return host
    }

    /// A number below `bound`.
    package func below(_ bound: UInt64) -> UInt64 { random.next() % bound }

    package func pick<T>(_ list: [T]) -> T { list[Int(below(UInt64(list.count)))] }

    // MARK: - Events

    /// Plans an event that belongs to no process.
    package func plan(after microseconds: UInt64, _ run: @escaping () -> Void) {
        schedule.plan(at: now + microseconds, Happening(isTurn: false, run: run))
    }

    package func plan(
        after microseconds: UInt64, in process: SimulatedProcess, isTurn: Bool = true, _ run: @escaping () -> Void
    ) {
        schedule.plan(at: now + microseconds, Happening(process: process, isTurn: isTurn, run: run))
    }

    /// Runs the next event, and returns the process that it belongs to, if any.
    package func advance() -> SimulatedProcess? {
        while let next = schedule.popNextEvent() {
            guard let process = next.process else {
                events += 1
                next.run()
                return nil
            }
            guard process.isAlive else { continue }
            if next.isTurn, process.postponesTurn(next.run) { continue }
            events += 1
            if next.isTurn { process.turn(next.run) } else { next.run() }
            return process
        }
        preconditionFailure("nothing is planned any more")
    }

    // MARK: - The network

    package func host(at address: String) -> SimulatedHost? { hosts.first { $0.address == address } }

    func isCut(_ from: SimulatedHost, _ to: SimulatedHost) -> Bool {
        !cuts.isEmpty && cuts.contains([from.index, to.index])
    }

    /// The transit time of `bytes`, at a gigabit a second.
    func delay(_ bytes: Int) -> UInt64 {
        var delay = delays.lowerBound + below(delays.upperBound - delays.lowerBound + 1)
        if isRough, below(100) == 0 { delay *= 100 }
        return delay + UInt64(bytes) / 125
    }
}
