import DaemonTools
import Glibc
import Linux
import Model
import TestSupport
import Wire

/// The faults that managers may suffer.
enum Harm: String, CaseIterable {
    /// One process, or all at once, is killed.
    case kill
    case killAll = "kill-all"
    /// One process is suspended for a while.
    case pause
    /// A host is cut off from all others, or its packets to one other host are dropped.
    case cut
    case deaf
    /// A disk is full; or it fails, is read-only for a while, and recovers.
    case fill
    case fail
    /// A disk stalls briefly, again and again.
    case stall
    case restart
    case restartAll = "restart-all"
    /// Thousands of writes a second through one connection; then all restart.
    case burst
    /// A bit or a page of a stopped manager's log or snapshots changes.
    case damage
    /// A manager starts from an old copy of its files.
    case oldCopy = "old-copy"
    /// A manager leaves, and a new one joins in its place.
    case replace

    /// Whether a manager loses stored data: only one at a time may, or the last copy could be lost.
    var isLoss: Bool {
        switch self {
        case .damage, .oldCopy, .replace: true
        case .kill, .killAll, .pause, .cut, .deaf, .fill, .fail, .stall, .restart, .restartAll, .burst: false
        }
    }
}

// MARK: - Injecting faults

extension Torture {
    /// Injects one fault, and either repairs it or plans its repair.
    func happen(_ harm: Harm) throws(Failure) {
        // A manager that is being repaired is spared, so that faults do not mix.
        let free = managers.filter { manager in !busy.contains(manager.host) && manager.process != nil }
        guard !free.isEmpty else { return }
        let manager = chance.pick(free)
        if harm.isLoss {
            guard managers.count > 1, busy.isEmpty, isWhole() else { return }
        }
        // A manager that was never stopped cleanly has no old copy yet; a restart makes one.
        let harm = harm == .oldCopy && !copies.contains(manager.host) ? .restart : harm
        counts[harm, default: 0] += 1
        switch harm {
        case .kill:
            note("\(manager.name) is killed")
            try manager.end()
            wake(manager, after: chance.below(2000))
        case .killAll:
            note("all are killed")
            for manager in free { manager.send(SIGKILL) }
            for manager in free {
                try manager.awaitEnd()
                wake(manager, after: chance.below(1000))
            }
        case .pause:
            note("\(manager.name) is stopped for a while")
            manager.pause()
            mend(manager, after: 200 + chance.below(5000)) { manager.resume() }
        case .cut: try cut(manager)
        case .deaf: try deafen(manager)
        case .fill: try fill(manager)
        case .fail: try fail(manager)
        case .stall: try stall(manager)
        case .restart:
            note("\(manager.name) restarts cleanly")
            try manager.end(SIGTERM)
            try keepCopy(of: manager)
            manager.wake()
        case .restartAll:
            note("all restart cleanly")
            for manager in free { manager.send(SIGTERM) }
            for manager in free { try manager.awaitEnd() }
            for manager in free { manager.wake() }
        case .burst:
            guard let burst = load?.burst else { return }
            let count = 5000 + chance.below(30_000)
            note("\(manager.name) gets \(count) updates at once")
            burst.begin(count, at: manager.socket)
            let end = loop.now + .seconds(30)
            while !burst.isDone, loop.now < end { try pass(.milliseconds(50)) }
            burst.end()
            try waitFor("a burst is not answered") { burst.isDone }
            try happen(.restartAll)
        case .damage: try damage(manager)
        case .oldCopy: try putOldCopy(manager)
        case .replace: try replace(manager)
        }
    }

    private func cut(_ manager: Manager) throws(Failure) {
        guard let hosts else { return }
        note("\(manager.name) is cut off")
        try hosts.cut(manager.host)
        mend(manager, after: 200 + chance.below(6000)) { () throws(Failure) in try hosts.heal(manager.host) }
    }

    private func deafen(_ manager: Manager) throws(Failure) {
        guard let hosts, let other = managers.first(where: { $0 !== manager && !busy.contains($0.host) }) else {
            return
        }
        note("\(other.name) no longer hears \(manager.name)")
        try hosts.cut(from: manager.host, to: other.host)
        mend(manager, after: 200 + chance.below(6000)) { () throws(Failure) in
            try hosts.heal(from: manager.host, to: other.host)
        }
    }

    // MARK: - Disks

    private func fill(_ manager: Manager) throws(Failure) {
        note("the disk of \(manager.name) is full")
        manager.activeFaults += 1
        let filler = "\(manager.state)/filler"
        let file = unsafe open(filler, O_CREAT | O_WRONLY | O_CLOEXEC, 0o600)
        // In ever smaller pieces, until not one block is left.
        var (size, end): (off_t, off_t) = (256 << 20, 0)
        while size >= 4096 {
            if posix_fallocate(file, end, size) == 0 { end += size } else { size /= 2 }
        }
        // The space must be free again even if the disk fails right afterwards.
        mend(manager, after: 1000 + chance.below(8000)) { [loop] in
            ftruncate(file, 0)
            fsync(file)
            close(file)
            _ = unsafe unlink(filler)
            loop.after(.seconds(5)) { manager.activeFaults -= 1 }
        }
    }

    /// Makes the disk fail every write; the daemon exits, and restarts on a read-only disk.
    private func fail(_ manager: Manager) throws(Failure) {
        note("the disk of \(manager.name) fails")
        manager.activeFaults += 1
        try onDisk { try manager.disk?.fail() }
        mend(manager, after: 500 + chance.below(2000)) { [self] () throws(Failure) in
            try manager.end()
            try onDisk {
                try manager.disk?.unmount()
                try manager.disk?.mount(readOnly: true)
            }
            note("the disk of \(manager.name) can be read")
            manager.wake()
            mend(manager, after: 500 + chance.below(3000)) { [self] () throws(Failure) in
                try manager.end()
                try onDisk {
                    try manager.disk?.unmount()
                    try manager.disk?.mount()
                }
                note("the disk of \(manager.name) works again")
                manager.activeFaults -= 1
                manager.wake()
            }
        }
    }

    private func stall(_ manager: Manager) throws(Failure) {
        let milliseconds = 10 << chance.below(6)
        note("the disk of \(manager.name) does nothing for \(milliseconds) ms, again and again")
        try manager.stallDisk(for: .milliseconds(Int64(milliseconds)))
        mend(manager, after: 1000 + chance.below(8000)) { manager.resumeDisk() }
    }

    private func onDisk(_ body: () throws -> Void) throws(Failure) {
        do { try body() } catch { throw Failure(.unspecified, "a disk can't be changed", why: "\(error)") }
    }

    // MARK: - Losses

    private func damage(_ manager: Manager) throws(Failure) {
        // A killed process's writes are all in the files, synchronised or not.
        try manager.end(chance.below(3) == 0 ? SIGTERM : SIGKILL)
        let times = chance.below(4) == 0 ? 3 : 1
        for round in 0..<times {
            // Each identity file has only two copies, so at most one is damaged.
            let what = try Damage.strike(manager.state, mayHitIdentity: round == 0, &chance)
            note("\(manager.name) finds \(what)")
        }
        lossy = manager
        manager.wake()
    }

    /// Runs a file command with a long limit: it handles hundreds of megabytes, perhaps on a busy machine.
    private func onFiles(_ words: [String]) throws(Failure) { try loop.runToEnd(words, limit: Self.timeout) }

    /// Copies the files of a manager that does not run, for `putOldCopy`.
    private func keepCopy(of manager: Manager) throws(Failure) {
        let copy = "\(manager.folder)/copy"
        try onFiles(["/bin/rm", "-rf", copy])
        try onFiles(["/bin/cp", "-a", "--sparse=always", manager.state, copy])
        copies.insert(manager.host)
    }

    private func putOldCopy(_ manager: Manager) throws(Failure) {
        note("\(manager.name) starts from an old copy")
        try manager.end()
        try empty(manager)
        try onFiles(["/bin/cp", "-a", "--sparse=always", "\(manager.folder)/copy/.", manager.state])
        lossy = manager
        manager.wake()
    }

    private func empty(_ manager: Manager) throws(Failure) {
        try onFiles(["/usr/bin/find", manager.state, "-mindepth", "1", "-delete"])
    }

    private func replace(_ manager: Manager) throws(Failure) {
        guard let other = managers.first(where: { $0 !== manager }) else { return }
        note("\(manager.name) leaves")
        let old = try manager.status().nodeID
        do throws(Failure) {
            // Leaving is refused while a majority is unreachable, and the permission may get lost, so this retries.
            try persist("it can't leave", for: .seconds(60)) { () throws(Failure) in
                // The answer to the first try may have been lost.
                guard try manager.status().role == .manager else { return }
                try manager.ask(.leaveCluster(LeaveCluster()), timeout: .seconds(20))
            }
        } catch {
            return note("\(manager.name) stays: \(error.why)")
        }
        // An older copy of another manager might know none of the current managers.
        copies = []
        if chance.below(2) == 0 {
            try manager.end(SIGTERM)
            try empty(manager)
            manager.wake()
        }
        try persist("the row of \(manager.name) can't be removed") { () throws(Failure) in
            let delete = DeleteNode {
                $0.reference = "\(old)"
                $0.force = true
            }
            do throws(Failure) { try other.ask(.deleteNode(delete)) } catch {
                guard error.code == .notFound else { throw error }
            }
        }
        try persist("\(manager.name) can't join again") { () throws(Failure) in try join(manager, through: other) }
        note("\(manager.name) has rejoined")
        lossy = manager
    }
}
