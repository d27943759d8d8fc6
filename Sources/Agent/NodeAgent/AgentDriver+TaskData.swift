import Meanings
import Model
import Platform
import Wire
import Worker

// MARK: - A task's data before its start
//
// The leader places a task by reports that may be seconds old. So its node looks again, and takes nothing for granted
// that it can't see (M1).

extension AgentDriver {
    /// Creates the folders that the leader has allowed, and rejects a task whose place is not the one that had its data.
    /// Otherwise passes it on, with what was found.
    func checkPlaces(of task: StoredTask, done: @escaping (StoredTask) -> Void) {
        guard !task.createdSources.isEmpty else { return comparePlaces(of: task, done: done) }
        let files = environment.files
        environment.work.diskJob {
            task.createdSources.lazy.compactMap { Self.createFolder($0, isGuarded: task.bindGuard != nil, files) }.first
        } done: { [weak self] failure in
            guard let self, !isShut else { return }
            guard let failure else {
                // The leader must not take the new folders for missing ones.
                return examineForTask(task.createdSources) { _, _ in self.comparePlaces(of: task, done: done) }
            }
            stepAgent(.runner(task.id, .program(.failed(reason: failure.fault))))
        }
    }

    /// Creates a folder and those above it, with the owner and mode that Docker gives them.
    private static func createFolder(_ path: String, isGuarded: Bool, _ files: any Files) -> SystemError? {
        var reached = ""
        for part in path.split(separator: "/") {
            reached += "/\(part)"
            // The runner refuses such a source, and says why.
            if isGuarded, let found = try? files.status(reached), found.kind == .link, found.uid != 0 { return nil }
            do { try files.makeDirectory(reached, mode: 0o755) } catch {
                guard files.examinePlace(reached).exists else { return error }
            }
        }
        return nil
    }

    private func comparePlaces(of task: StoredTask, done: @escaping (StoredTask) -> Void) {
        examineData(of: task) { [self] found, fault in
            if let fault {
                return stepAgent(.runner(task.id, .program(.failed(reason: Fault(.volumeAway, text: fault.text)))))
            }
            var checked = task
            checked.places = found
            done(checked)
        }
    }

    /// - Parameter done: gets the facts of the task's own places, and why the task must not start, if it must not. That is
    ///   the engine's failure if a container's engine has not answered, even before the node knows that it is down.
    func examineData(of task: StoredTask, done: @escaping ([PlaceFacts], Fault?) -> Void) {
        let rules = task.volumeRules ?? VolumeRules()
        let others = rules.shares + rules.needed.map(\.name)
        guard !task.places.isEmpty || !others.isEmpty else { return done([], nil) }
        examineForTask(task.places.map(\.name) + others) { [self] found, listed in
            let doubt =
                zip(task.places, found).lazy.compactMap { Self.doubt(about: $1, expecting: $0.identity) }.first
                ?? missingShare(among: rules.shares) ?? Self.missingVolume(among: rules.needed, listed)
            let reason: FaultReason = listed == nil && task.spec?.container != nil ? .engineFailed : .unspecified
            done(Array(found.prefix(task.places.count)), doubt.map { Fault(reason, text: $0) })
        }
    }

    func examineForTask(_ names: [String], done: @escaping ([PlaceFacts], EnginePlaces?) -> Void) {
        examinePlaces(names) { [weak self] found, engine in
            guard let self, !isShut else { return }
            for facts in found { survey.found[facts.name] = facts }
            survey.examinedSince.formUnion(names)
            describeNode()
            done(found, engine)
        }
    }

    private static func doubt(about facts: PlaceFacts, expecting identity: UInt64) -> String? {
        let place = PlaceName(facts.name)
        guard !facts.isOther(than: identity) else {
            return "\(place) \(facts.exists ? "is not the one that had the data" : "is gone")"
        }
        guard identity != 0, facts.identity == 0, !facts.isElsewhere else { return nil }
        return "\(place) can't be examined, so it is not known to be the one that had the data"
    }

    private func missingShare(among shares: [String]) -> String? {
        let missing = shares.first { source in
            PlaceName(source).isPath
                ? survey.found[source]?.isShare != true : description.volumes?.remote.contains(source) != true
        }
        return missing.map { "\(PlaceName($0)) was a network share, and is none on this node" }
    }

    /// A volume that is missing from the disk that had it was deleted by a person, who wants to start without it.
    private static func missingVolume(among needed: [KeptVolume], _ engine: EnginePlaces?) -> String? {
        let missing = needed.first { engine?.folders[$0.name] == nil && engine?.disk != $0.disk }
        return missing.map { "the engine lacks volume \($0.name), which has the data at \($0.target)" }
    }

    /// Checks a prepared task's places again, since a pull may have taken minutes. Then describes the node with the
    /// volumes that were made for the task, before it can write to them.
    func reportData(of task: StoredTask, _ prepared: PreparedTask, done: @escaping (PreparedTask) -> Void) {
        guard prepared.keepsData || !task.places.isEmpty, let assigned = agent.task(task.id)?.task else {
            return done(prepared)
        }
        var reported = prepared
        reported.keepsData = true
        comparePlaces(of: assigned) { [self, reported] _ in
            awaitingDescription.append { done(reported) }
            describeNode()
        }
    }
}
