import Disks
import Drivers
import Model
import Raft

/// What lives on a host as one process that comes and goes: a daemon, or a part of one.
class SimulatedLife {
    let host: SimulatedHost
    private(set) var process: SimulatedProcess?
    var isRestartPlanned = false

    init(_ host: SimulatedHost) { self.host = host }

    var isRunning: Bool { process?.isAlive ?? false }
    /// Its process went at an operation of the disk.
    var hasVanished: Bool { process != nil && !isRunning }

    /// Another process, on a host that has power.
    func begin() -> SimulatedProcess {
        isRestartPlanned = false
        if !host.isUp { host.powerOn() }
        let process = host.makeProcess()
        self.process = process
        return process
    }

    func kill() {
        process?.kill()
        forget()
    }

    func losePower() {
        host.losePower()
        forget()
    }

    /// The disk goes on, unless it failed already.
    func keepDisk() {
        if host.files.disk.hasFailed { losePower() }
        host.keepDisk()
    }

    /// Ends the process in good order.
    ///
    /// - Parameter end: asks what runs in it to end, and is told when it has; in a turn of the process.
    func stop(by end: (@escaping () -> Void) -> Void, _ done: @escaping () -> Void) {
        guard let process, process.isAlive else { return done() }
        process.turn {
            end { [weak self] in
                process.world.plan(after: 0) {
                    // Meanwhile it may have been killed and started again.
                    guard let self, self.process === process else { return }
                    self.kill()
                    done()
                }
            }
        }
    }

    /// The process is no more.
    func forget() { process = nil }
}

// MARK: - Logs that are damaged

extension SimulatedLife {
    /// Whether what a member has in its log is also with all `others`: then it can be damaged, and nothing is lost that was
    /// acknowledged. Never two at once; and never one whose vote is needed, who may not know what it can vote for.
    static func isSpare(_ member: Member, beside others: [Member?]) -> Bool {
        let id = member.consensus.id
        guard others.count >= 2, member.consensus.doubt == nil else { return false }
        return others.allSatisfy { other in
            guard let other else { return false }
            return other.consensus.doubt == nil && canDoWithout(id, other)
                && other.consensus.durablePosition >= member.consensus.durablePosition
        }
    }

    /// Whether a majority is left without `id`, by what `other` knows.
    static func canDoWithout(_ id: MemberID, _ other: Member) -> Bool {
        other.consensus.configuration.result(of: { $0 != id }) == .won
    }

    /// Damages a file of the log or a snapshot while nothing runs: one bit flips, its end becomes zeros, a page can't be
    /// read, or the file is gone.
    func damageLog() {
        precondition(process == nil, "the log of \(host.name) is damaged while it is in use")
        let disk = host.files.disk
        // Most of them are segments.
        let kinds = ["log/seg-", host.world.pick(["log/seg-", "log/tail", "log/meta-", "snapshots/snap-"])]
        let segments = ((try? disk.list()) ?? []).filter { name in
            kinds.contains { name.hasPrefix("\(Self.state)/\($0)") }
        }
        guard !segments.isEmpty else { return }
        let segment = host.world.pick(segments)
        guard let content = disk.content(segment), let end = content.lastIndex(where: { $0 != 0 }) else { return }
        let place = Int(host.world.below(UInt64(end + 1)))
        switch host.world.below(5) {
        case 0:
            var changed = content
            changed.replaceSubrange(place..., with: repeatElement(0, count: changed.count - place))
            disk.replace(segment, with: changed)
        case 1: disk.spoil(segment, place / 4096 * 4096..<place / 4096 * 4096 + 4096)
        case 2: disk.replace(segment, with: nil)
        default: disk.flip(segment, at: place, mask: 1 << UInt8(host.world.below(8)))
        }
    }

    static let state = "/var/lib/conclave"
}
