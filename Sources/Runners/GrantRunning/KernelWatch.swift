import Bytes
import Consumers
import Model
import Platform
import Supervision

/// Finds the containers that the node's engine does not list, by their mounts: those of a second engine, or of one that
/// is away. They are verified and notified like others, but it is not known whether they are healthy or why they end.
final class KernelWatch {
    private unowned let runner: GrantRunner
    private var timer: (any Platform.Timer)?
    private var due = Moment.zero
    private var backoff = Backoff(from: KernelWatch.headStart, upTo: .seconds(30))

    /// For this long after its start, a container is left to the engine, which knows more about it.
    private static let headStart = Duration.seconds(2)
    private static let shortestPause = Duration.milliseconds(300)

    init(_ runner: GrantRunner) {
        self.runner = runner
    }

    /// For when a container may be starting, or may have missed a swap.
    func searchSoon() {
        backoff.reset()
        search(within: Self.shortestPause)
    }

    private func search(within delay: Duration) {
        let time = runner.host.time
        guard timer == nil || time.now + delay < due else { return }
        timer?.cancel()
        due = time.now + delay
        timer = time.after(delay) { [weak self] in self?.searchMounts() }
    }

    private func searchMounts() {
        timer = nil
        guard runner.isHolding, !runner.folders.isEmpty else { return }
        guard !runner.containers.isBehind else { return search(within: Self.shortestPause) }
        MountHolders.search(beside: runner.options.runDirectory, except: runner.roll.processes, on: runner.host) {
            [weak self] in self?.noteHolders($0)
        }
    }

    private func noteHolders(_ holders: MountHolders) {
        var found: [Int32: ConsumerState] = [:]
        for position in runner.folders.keys {
            for pid in holders.processes(with: runner.files.path(of: position)) where MountHolders.leadsContainer(pid) {
                let new = ConsumerState(.process(pid), name: "container of process \(pid)")
                found[pid, default: new].folders[position] = []
            }
        }
        for pid in Set(found.keys).subtracting(runner.roll.processes).sorted() {
            guard var seen = found[pid], let process = try? runner.host.processes.adoptProcess(pid: pid, startTime: nil)
            else { continue }
            seen.pid = pid
            if process.age < Self.headStart { search(within: Self.headStart) } else { runner.noteState(seen) }
        }
        runner.noteContainersKnown()
        search(within: backoff.takePause())
    }
}

extension ProcessHandle {
    var age: Duration { SignalReceiver(pid: pid, startTime: startTime).age }
}
