import Bytes
import Meanings
import Model
import Platform
import Wire
import Worker

// MARK: - Faults of the node itself

extension AgentDriver {
    private static let probePause = Duration.seconds(5)
    /// Less than the dispatcher allows, which also counts the registrations after lost connections.
    private static let descriptionsAtOnce = 5
    private static let descriptionPause = Duration.seconds(1)

    /// Sends the leader the node's description, with its current faults.
    func describeNode() {
        let known = description.recordedFaults
        let now = environment.time.wallClock
        let hindrances = [engine?.fault, diskFault].compactMap(\.self) + (networks?.faults ?? [])
        let warnings = [engine?.volumesFault].compactMap(\.self) + fillingDisks + runners.flatMap(\.socketFaults)
        let faults = hindrances + warnings
        description.recordedFaults = faults.map { fault in
            var fault = fault.bounded
            fault.since = known.first { $0.reason == fault.reason && $0.subject == fault.subject }?.since ?? now
            return fault
        }
        if description.places != nil {
            description.places = NodePlaces()
            let room = StoreLimits.descriptionBytes - 128 - description.encodedSize
            description.places = survey.report(
                volumes: description.volumes, unnamed: engine?.unnamedVolumes, links: engine?.keptLinks ?? [],
                room: max(0, room))
        }
        // The leader refuses a larger description; the faults that keep tasks away come first.
        while description.encodedSize > StoreLimits.descriptionBytes - 64, !description.recordedFaults.isEmpty {
            description.recordedFaults.removeLast()
        }
        sendDescription()
    }

    /// The node registers again for each change, and the leader refuses a node that does so too often.
    private func sendDescription() {
        let now = environment.time.now
        defer { if description == sentDescription { for done in exchange(&awaitingDescription, with: []) { done() } } }
        guard descriptionTimer == nil, description != sentDescription else { return }
        guard describedUntil <= now + Self.descriptionPause * Self.descriptionsAtOnce else {
            descriptionTimer = environment.time.after(Self.descriptionPause) { [weak self] in
                self?.descriptionTimer = nil
                self?.sendDescription()
            }
            return
        }
        describedUntil = max(describedUntil, now) + Self.descriptionPause
        sentDescription = description
        stepAgent(.described(description))
    }

    /// Reports to the leader which drivers and hooks this host can run.
    package func describeHooks(_ support: HookSupport) {
        guard hasBegun, support != description.hooks else { return }
        description.hooks = support
        describeNode()
    }

    /// - Parameter interval: of this manager's scheduled backups; `nil`: there are none.
    package func describeBackups(every interval: Duration?) {
        let seconds = (interval?.milliseconds ?? 0) / 1000
        guard hasBegun, exchange(&description.backupSeconds, with: seconds) != seconds else { return }
        describeNode()
    }

    package func describeLock(_ lock: NodeLock?) {
        guard hasBegun, lock != description.lock else { return }
        description.lock = lock
        describeNode()
    }

    /// Tries whether the state directory takes a file, after a write has failed; and again until it does.
    func probeDisk() {
        guard !isProbingDisk, !isShut else { return }
        isProbingDisk = true
        let files = environment.files
        let path = "\(plan.options.stateDirectory)/probe"
        environment.work.diskJob { () -> SystemError? in
            defer { try? files.removeTree(path) }
            do throws(SystemError) {
                try files.replace(path, with: Bytes([UInt8](repeating: 0, count: 16_384)), mode: 0o600)
                return nil
            } catch {
                return error
            }
        } done: { [self] error in
            isProbingDisk = false
            guard !isShut else { return }
            let fault = error.map { Fault(.diskFailed, text: "its state directory can't be written: \($0.detail)") }
            if exchange(&diskFault, with: fault) != fault { describeNode() }
            if fault != nil { environment.time.after(Self.probePause) { [weak self] in self?.probeDisk() } }
        }
    }

    /// Calls `retry` after a pause that grows, and not while an engine that the task needs is known to be down.
    func retryLater(in id: TaskID, _ retry: @escaping (AgentDriver) -> Void) {
        guard let entry = driven[id] else { return }
        awaitEngine(of: id, after: entry.retryBackoff.takePause(), retry)
    }

    private func awaitEngine(of id: TaskID, after pause: Duration, _ retry: @escaping (AgentDriver) -> Void) {
        environment.time.after(pause) { [weak self] in
            guard let self, !isShut, agent.task(id)?.isLive == true else { return }
            if engine(of: id)?.fault == nil { retry(self) } else { awaitEngine(of: id, after: .seconds(1), retry) }
        }
    }
}
