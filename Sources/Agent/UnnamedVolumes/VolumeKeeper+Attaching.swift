import Containers
import Meanings
import Model
import Platform
import Text
import Wire

/// The unnamed volumes that a new container is to get.
package struct AttachedVolumes {
    /// The engine's names, by the paths in the container. The engine makes a volume for each other path.
    package var names: [String: String] = [:]
    /// The paths whose volumes another container still has.
    package var heldTargets: [String] = []
    /// What the user should know about them, a sentence each.
    package var notices: [String] = []
    package var hasKeptVolume = false
    /// Whether another container has one of its kept volumes.
    package var sharesKeptVolume = false
}

extension VolumeKeeper {
    package typealias Attached = (Result<AttachedVolumes, EngineError>) -> Void

    /// The choice of one container's volumes, path by path.
    private struct Attaching {
        let user: VolumeUser
        /// The rows that new volumes would get at the paths that are left.
        var fresh: ArraySlice<KeptVolume>
        var result = AttachedVolumes()
        let done: Attached
    }

    /// Chooses the unnamed volumes of a task whose container is about to be created.
    ///
    /// - Parameters:
    ///   - targets: the paths that get an unnamed volume.
    ///   - mounted: the paths of the container's other mounts.
    package func attachVolumes(
        to task: TaskID, at targets: [String], beside mounted: [String], image: String, done: @escaping Attached
    ) {
        guard let user = user(task), user.keeping != nil else { return done(.success(AttachedVolumes())) }
        // Two tasks of a slot may be prepared at once, as when an update follows a deploy during the pull. If both chose at
        // once, each would find no volume and create one.
        if let other = predecessors(of: user).first(where: \.isChoosing) {
            return other.afterChoice.append { [self] in
                attachVolumes(to: task, at: targets, beside: mounted, image: image, done: done)
            }
        }
        user.isChoosing = true
        chooseVolumes(of: user, at: targets, beside: mounted, image: image) { result in
            user.isChoosing = false
            done(result)
            for resume in exchange(&user.afterChoice, with: []) { resume() }
        }
    }

    private func chooseVolumes(
        of user: VolumeUser, at targets: [String], beside mounted: [String], image: String, done: @escaping Attached
    ) {
        let fresh = targets.map { user.row(at: $0, image: image, beside: mounted) }
        let work = Attaching(user: user, fresh: fresh[...], done: done)
        describeContainers(of: predecessors(of: user)) { [self] failure in
            if let failure { return done(.failure(failure)) }
            // Any of the volumes may have been deleted, or may have come back with its disk.
            let needsList = !targets.isEmpty && (user.keeping?.hasPeers == false || !ledger.rows.isEmpty)
            guard needsList || keptDisk == nil && !targets.isEmpty else { return beginAttaching(work) }
            listVolumes { [self] failure in
                if let failure { done(.failure(failure)) } else { beginAttaching(work) }
            }
        }
    }

    private func predecessors(of user: VolumeUser) -> [VolumeUser] {
        users.filter { $0 !== user && $0.launch.name == user.launch.name }
    }

    private func beginAttaching(_ work: Attaching) {
        let launch = work.user.launch
        if let keeping = work.user.keeping, let rules = keeping.rules {
            changeLedger { $0.noteRules(rules, of: launch.service, task: launch.name, hasPeers: keeping.hasPeers) }
        }
        attachNext(work)
    }

    private func attachNext(_ unfinished: Attaching) {
        var work = unfinished
        guard user(work.user.launch.task) === work.user else { return work.done(.success(AttachedVolumes())) }
        guard let fresh = work.fresh.popFirst() else { return finishAttaching(work) }
        // A slot keeps its volume when its service gets more replicas.
        let mayBeKept = work.user.keeping?.rules?.disposes(of: fresh.target) == false
        guard fresh.kind == .kept || mayBeKept && candidates(for: fresh, work).contains(where: \.isKept) else {
            return attachDisposable(fresh, work)
        }
        findFacts(for: fresh, work) { [self, work] examined in
            guard let kept = VolumeLedger.choice(for: examined, among: candidates(for: examined, work)) else {
                return examined.kind == .kept ? createKept(examined, work) : attachNext(work)
            }
            var used = examined
            used.kind = .kept
            attachNext(handOn(kept, as: used, work))
        }
    }

    private func candidates(for fresh: KeptVolume, _ work: Attaching) -> [KeptVolume] {
        let all = ledger.candidates(for: fresh, isAfresh: work.user.startsAfresh(in: fresh.parent))
        return all.filter { !sweep.removing.contains($0.name) }
    }

    private func attachDisposable(_ fresh: KeptVolume, _ unfinished: Attaching) {
        var work = unfinished
        let keeping = work.user.keeping ?? VolumeKeeping()
        let isAlone = !predecessors(of: work.user).contains { engine.programRuns($0.launch.task) }
        let earlier = ledger.disposableVolume(
            for: fresh, handsOnAll: keeping.handsOnAll && !keeping.hasPeers && isAlone)
        if let earlier, !work.user.startsAfresh(in: fresh.parent), !sweep.removing.contains(earlier.name) {
            return attachNext(handOn(earlier, as: fresh, work))
        }
        work.result.notices += firstNotice(of: fresh, keeping)
        attachNext(work)
    }

    private func handOn(_ volume: KeptVolume, as fresh: KeptVolume, _ unfinished: Attaching) -> Attaching {
        var work = unfinished
        var row = volume
        row.serviceID = fresh.serviceID
        row.image = fresh.image
        row.kind = fresh.kind
        row.lastStart = now
        row.until = .zero
        row.isPassedOver = false
        row.addMounts(of: fresh)
        let holders = predecessors(of: work.user).filter { $0.volumes.contains(row.name) }
        if !holders.isEmpty { work.result.heldTargets.append(row.target) }
        if row.kind == .kept {
            work.result.notices += Self.changeNotices(of: volume, as: fresh)
            work.result.hasKeptVolume = true
            work.result.sharesKeptVolume = work.result.sharesKeptVolume || !holders.isEmpty
            if holders.contains(where: { engine.programRuns($0.launch.task) }) {
                work.result.notices.append(Self.orderNotice(of: row))
            }
        }
        work.result.names[row.target] = row.name
        work.user.volumes.append(row.name)
        changeLedger { $0.noteUse(row) }
        return work
    }

    private func createKept(_ fresh: KeptVolume, _ unfinished: Attaching) {
        var work = unfinished
        work.result.notices += firstNotice(of: fresh, work.user.keeping ?? VolumeKeeping())
        var row = fresh
        row.name = VolumeLabels.name(of: row.task, seed: "\(work.user.launch.task)\(row.target)")
        row.since = now
        row.disk = keptDisk ?? 0
        var mount = work.user.mount(at: row.target) ?? Mount()
        mount.type = .volume
        mount.source = row.name
        for (key, value) in labels.labels(of: row) { mount.volumeLabels[key] = value }
        // A list that comes before the answer must not take it for a volume that nobody has.
        work.user.volumes.append(row.name)
        engine.createVolume(mount) { [self, row, work] failure in
            if let failure { return work.done(.failure(failure)) }
            work.user.volumes.removeAll { $0 == row.name }
            attachNext(handOn(row, as: row, work))
        }
    }

    private func finishAttaching(_ work: Attaching) {
        var result = work.result
        let user = work.user
        let before = ledger
        user.attached = now
        changeLedger { ledger in
            // A slot's volume that it mounts by name is its latest again, so it stays when that mount is removed.
            for var row in user.mounts.compactMap({ ledger[$0.source] })
            where row.serviceID == user.launch.service && row.task == user.launch.name {
                row.lastStart = now
                ledger.noteUse(row)
            }
            noteLatestContainer(beside: user, in: &ledger)
            let left = ledger.present.filter { $0.isPassedOver && before[$0.name]?.isPassedOver == false }
            let lost = left.filter { $0.isKept && $0.isWritten }
            // A notice is cut if it is too long, and these matter most.
            let elsewhere = [user.keeping?.rules?.notice ?? ""].filter { !$0.isEmpty }
            result.notices.insert(contentsOf: lost.map(\.leftNotice.printable) + elsewhere, at: 0)
        } done: {
            work.done(.success(result))
        }
    }

    // MARK: - The facts for a choice

    /// Finds the image's files, and whether the candidates are written, as far as the choice depends on that.
    private func findFacts(for fresh: KeptVolume, _ work: Attaching, done: @escaping (KeptVolume) -> Void) {
        let earlier = candidates(for: fresh, work)
        if let latest = earlier.last {
            let isSure = latest.image == fresh.image && latest.isWritten && sweep.isExamined(latest.name)
            if isSure || !fresh.parent.isEmpty { return done(fresh) }
        }
        let isCopied = work.user.mount(at: fresh.target)?.noCopy != true
        findFiles(ofImage: fresh.image, at: fresh.target, isCopied: isCopied) { [self] files in
            var known = fresh
            known.imageFiles = files
            let doubtful = earlier.filter { !$0.isWritten || !sweep.isExamined($0.name) }
            examineVolumes(doubtful.map(\.name)[...]) { [known] in done(known) }
        }
    }

    // MARK: - Notices

    /// What the user should know when a slot gets its first volume at a path.
    private func firstNotice(of row: KeptVolume, _ keeping: VolumeKeeping) -> [String] {
        let latest = ledger.latest(of: row.task, at: row.target)
        guard latest?.serviceID != row.serviceID, let notice = Self.notice(of: row, keeping) else { return [] }
        return [notice + (latest.map { "; it starts afresh, and the removed service's is volume \($0.name)" } ?? "")]
    }

    private static func notice(of row: KeptVolume, _ keeping: VolumeKeeping) -> String? {
        let target = row.target.printable
        guard !DisposablePaths.include(row.target, marks: keeping.rules?.disposable ?? []) else { return nil }
        let advice = "mount a named volume there before it has data that you need"
        guard row.parent.isEmpty else {
            // An image's own files there, such as `node_modules`, need no copy.
            guard row.imageFiles?.hasFiles != true else { return nil }
            return
                "\(target) is an unnamed volume, so its data is not in \(PlaceName(row.parent.printable)), and a copy "
                + "of that lacks it; \(advice)"
        }
        guard !keeping.hasPeers else { return nil }
        let change = keeping.handsOnAll ? "a new image or " : "a new task or "
        return
            "\(target) is an unnamed volume, and its data will not survive \(row.kind == .kept ? "" : change)a move to "
            + "another node; \(advice)"
    }

    /// What is different for a task that gets a written volume.
    private static func changeNotices(of volume: KeptVolume, as fresh: KeptVolume) -> [String] {
        guard volume.isWritten else { return [] }
        let target = volume.target.printable
        var notices: [String] = []
        if volume.isPassedOver {
            notices.append("its new task gets the earlier data at \(target) back, in volume \(volume.name)")
        }
        if volume.child.isEmpty, !fresh.child.isEmpty {
            notices.append(
                "the new mount of \(PlaceName(fresh.child.printable)) hides whatever the unnamed volume at \(target) has "
                    + "under that mount's path; those files stay in volume \(volume.name)")
        }
        return notices
    }

    private static func orderNotice(of row: KeptVolume) -> String {
        "it starts only after the earlier task has exited, since it gets that task's unnamed volume at "
            + "\(row.target.printable); to start first, mount a named volume there, or mark the path with --disposable-add"
    }
}
