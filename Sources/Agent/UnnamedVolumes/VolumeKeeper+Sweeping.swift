import Containers
import Meanings
import Model
import Platform
import Wire

// MARK: - Finding, examining and removing volumes

extension VolumeKeeper {
    /// The state of the work that the keeper does by itself.
    struct Sweep {
        var isRunning = false
        /// Whether another sweep follows the one that runs.
        var isDue = false
        /// When each volume is to be examined again. One that this daemon has not examined yet has no entry.
        var nextExamination: [String: Moment] = [:]
        /// The volumes whose removal the engine has been asked for.
        var removing: Set<String> = []
        /// The name of the volume that has each kept volume's labels: its own, or that of its record.
        var labelled: [String: String] = [:]

        func isExamined(_ volume: String) -> Bool { nextExamination[volume] != nil }
    }

    private static let sweepPause = Duration.seconds(60)
    /// The pause after an examination for each entry or block that it has read, so that a large volume is read rarely.
    private static let pausePerRead = Duration.milliseconds(10)
    private static let rememberedImages = 64

    /// - Parameter changed: called when the managers should hear of `keptVolumes` at once.
    package func startKeeping(changed: @escaping () -> Void) {
        self.changed = changed
        sweepLater()
    }

    private func sweepLater() {
        environment.time.after(Self.sweepPause) { [weak self] in
            self?.noteEngineChange()
            self?.sweepLater()
        }
    }

    /// Called when the engine has come back, or its list of volumes has changed.
    package func noteEngineChange() {
        guard !sweep.isRunning else { return sweep.isDue = true }
        sweep.isRunning = true
        sweep.isDue = false
        sweepVolumes { [self] in
            sweep.isRunning = false
            if sweep.isDue { noteEngineChange() }
        }
    }

    private func sweepVolumes(done: @escaping () -> Void) {
        describeContainers(of: users.filter { $0.keeping != nil }) { [self] failure in
            guard failure == nil else { return done() }
            listVolumes { [self] failure in
                guard failure == nil else { return done() }
                examineVolumes(ledger.present.filter(isDue).map(\.name)[...]) { [self] in
                    keepRecords()
                    removeSurplus(ledger.surplus(at: now)[...], done: done)
                }
            }
        }
    }

    /// A daemon may have died between a container's removal and the note of it.
    private func isDue(_ row: KeptVolume) -> Bool {
        guard let next = sweep.nextExamination[row.name] else { return true }
        if row.isInUse, !isHeld(row.name) { return true }
        return row.isKept && mayGrow(row) && next <= environment.time.now
    }

    private func mayGrow(_ row: KeptVolume) -> Bool {
        row.isInUse || users.contains { $0.mounts.contains { $0.source == row.name } }
    }

    /// Enters the volumes whose labels say that they are kept, and forgets those that somebody has deleted.
    func listVolumes(done: @escaping (EngineError?) -> Void) {
        let known = ledger.rows.map(\.name)
        engine.listVolumes { [self] answer in
            switch answer {
            case .failure(let error): done(error)
            case .success(let list):
                takeList(list, of: known)
                done(nil)
            }
        }
    }

    private func takeList(_ list: EngineVolumes, of known: [String]) {
        let isNewDisk = exchange(&keptDisk, with: list.disk) != list.disk
        sweep.labelled = [:]
        changeLedger { ledger in
            for (name, own) in list.labels.sorted(by: { $0.key < $1.key }) {
                guard let row = labels.row(ofVolume: name, own) else { continue }
                sweep.labelled[row.name] = name
                // A volume that had a row when the list was asked for, and has none now, was removed meanwhile.
                let isNew = !known.contains(row.name) && !isHeld(row.name)
                if isNew, list.labels[row.name] != nil { ledger.noteFound(row) }
            }
            ledger.noteList(Set(list.labels.keys), disk: list.disk, of: known)
        }
        sweep.nextExamination = sweep.nextExamination.filter { ledger[$0.key] != nil }
        if isNewDisk { changed() }
    }

    /// Gives each kept volume without labels a record, and removes the records that stand for nothing.
    private func keepRecords() {
        for row in ledger.present where row.isKept && row.mayBeWritten && sweep.labelled[row.name] == nil {
            var record = Mount()
            record.type = .volume
            record.source = VolumeLabels.name(of: row.task, seed: row.name)
            record.volumeLabels = labels.labels(of: row)
            record.volumeLabels[VolumeLabels.subject] = row.name
            // A volume that this release has made may only be too new for the list.
            if !row.name.hasPrefix(row.task + "-") { engine.createVolume(record) { _ in } }
        }
        for (name, record) in sweep.labelled.sorted(by: <) where record != name && ledger[name]?.isKept != true {
            engine.removeVolume(record) { _ in }
        }
    }

    /// Each volume is examined once more, since anybody may have written to it by its name (M8).
    private func removeSurplus(_ names: ArraySlice<String>, done: @escaping () -> Void) {
        guard let name = names.first, let named = namedVolumes() else { return done() }
        let removeRest = { [self] in removeSurplus(names.dropFirst(), done: done) }
        guard !named.contains(name) else { return removeRest() }
        examineVolume(name) { [self] in
            let isFree = namedVolumes()?.contains(name) == false && !isHeld(name)
            guard isFree, ledger.surplus(at: now).contains(name) else { return removeRest() }
            sweep.removing.insert(name)
            engine.removeVolume(name) { [self] isGone in
                sweep.removing.remove(name)
                if isGone { changeLedger { $0.forget(name) } }
                removeRest()
            }
        }
    }

    // MARK: - Whether a volume is written

    /// Examines a task's unnamed volumes afresh, and answers with those that are written; `nil`: they have no rows.
    package func findWrittenVolumes(of task: TaskID, done: @escaping ([KeptVolume]?) -> Void) {
        guard let user = user(task) else { return done(nil) }
        describeContainers(of: [user]) { [self] failure in
            guard failure == nil, user.volumes.contains(where: { ledger[$0] != nil }) else { return done(nil) }
            examineVolumes(user.volumes[...]) { [self] in
                done(user.volumes.compactMap { ledger[$0] }.filter(\.isWritten))
            }
        }
    }

    func examineVolumes(_ names: ArraySlice<String>, done: @escaping () -> Void) {
        guard let name = names.first else { return done() }
        examineVolume(name) { [self] in examineVolumes(names.dropFirst(), done: done) }
    }

    func examineVolume(_ name: String, done: @escaping () -> Void) {
        guard let row = ledger[name] else { return done() }
        guard row.imageFiles == nil, row.isKept, !sweep.isExamined(name) else { return readVolume(row, done: done) }
        // The engine, or an earlier release, has made the volume. Its image is most likely still there.
        findFiles(ofImage: row.image, at: row.target, isCopied: true) { [self] files in
            changeLedger { $0.change(name) { $0.imageFiles = $0.imageFiles ?? files } }
            guard let known = ledger[name] else { return done() }
            readVolume(known, done: done)
        }
    }

    private func readVolume(_ row: KeptVolume, done: @escaping () -> Void) {
        let wasHeld = isHeld(row.name) || users.contains { $0.attached == nil && $0.launch.name == row.task }
        engine.examineVolume(row) { [self] content in
            let pause = Self.pausePerRead * (content?.cost ?? 0)
            // A volume that can't be read now is tried again in the next sweep.
            sweep.nextExamination[row.name] = content == nil ? nil : environment.time.now + pause
            changeLedger { ledger in
                ledger.change(row.name) { known in
                    let isUnused = !wasHeld && !isHeld(row.name) && known.lastStart == row.lastStart
                    if isUnused, known.isInUse { known.until = now }
                    known.takeContent(content, mayGrow: mayGrow(known))
                }
            }
            done()
        }
    }

    /// - Parameter isCopied: `false` if the mount starts empty, whatever the image has.
    func findFiles(ofImage image: String, at target: String, isCopied: Bool, done: @escaping (FileDigest?) -> Void) {
        guard isCopied else { return done(FileDigest()) }
        if let known = imageFiles[[image, target]] { return done(known) }
        engine.readFiles(ofImage: image, at: target) { [self] files in
            if imageFiles.count >= Self.rememberedImages { imageFiles = [:] }
            imageFiles[[image, target]] = files
            done(files)
        }
    }
}

extension KeptVolume {
    /// - Parameter content: `nil`: it could not be read, and so counts as written.
    fileprivate mutating func takeContent(_ content: VolumeContent?, mayGrow: Bool) {
        guard let content else { return isWritten = true }
        // An engine fills an empty volume with the image's files again, so it has nothing to lose.
        isWritten = content.files.hasFiles && content.files != imageFiles
        // Each change of a node's report enters the managers' log, so small changes of a volume's size are not reported.
        let isClose = mayGrow && content.bytes / 5 * 4 <= bytes && bytes / 5 * 4 <= content.bytes
        if !isClose { bytes = content.bytes }
    }
}
