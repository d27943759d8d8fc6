import Model
import Platform
import Wire
import Worker

/// The places that the leader has asked about, and what the node has last found there.
struct PlaceSurvey {
    /// `nil`: no leader has asked.
    var watched: WatchedPlaces?
    var found: [String: PlaceFacts] = [:]
    /// The folder of each volume, as the engine last listed them.
    var folders: [String: String] = [:]
    var isRunning = false
    /// Whether the list has changed during the survey.
    var isDue = false
    /// Whether the survey hangs, as on a network file system whose server is away.
    var isLate = false
    var timer: (any Platform.Timer)?

    /// An operator who has copied or mounted a folder waits this long, at most, before the managers know of it.
    static let pause = Duration.seconds(10)
    /// The least time between two surveys: each change makes the node register again, and the leader limits that.
    static let shortestPause = Duration.seconds(1)
    static let longestSurvey = Duration.seconds(5)

    /// The part of the node's description, in at most `room` bytes.
    func report(volumes: NodeVolumes?, kept: [KeptVolume], links: [KeptLink], room: Int) -> NodePlaces {
        guard let watched else { return NodePlaces() }
        let local = Set(volumes?.local ?? [])
        let rows = watched.names.compactMap { name -> PlaceFacts? in
            guard !PlaceName(name).isPath else { return found[name] }
            guard local.contains(name) else { return nil }
            return found[name].map { facts in facts.exists ? facts : PlaceFacts { ($0.name, $0.exists) = (name, true) }
            }
        }
        var report = NodePlaces { $0.rows = rows.prefix(fitting: room) }
        if report.encodedSize > room { report.rows = [] }
        report.isCut = watched.isCut || isLate || report.rows.count < rows.count
        report.kept = kept.prefix(fitting: room - report.encodedSize)
        if report.encodedSize > room { report.kept = [] }
        report.links = links.prefix(fitting: room - report.encodedSize)
        if report.encodedSize > room { report.links = [] }
        return report
    }
}

// MARK: - Reporting on places

extension AgentDriver {
    var unnamedVolumes: (any UnnamedVolumeKeeper)? { runners.lazy.compactMap(\.unnamedVolumes).first }

    func watchPlaces(_ list: WatchedPlaces) {
        guard exchange(&survey.watched, with: list) != list else { return }
        if survey.isRunning { survey.isDue = true } else { surveyPlaces() }
    }

    private func surveyPlaces() {
        guard !isShut, let names = survey.watched?.names else { return }
        (survey.isRunning, survey.isDue) = (true, false)
        replaceSurveyTimer(after: PlaceSurvey.longestSurvey) { driver in
            driver.survey.isLate = true
            driver.describeNode()
        }
        examinePlaces(names) { [weak self] found in
            guard let self else { return }
            survey.found = Dictionary(found.map { ($0.name, $0) }) { first, _ in first }
            survey.isLate = false
            let before = description.places
            describeNode()
            replaceSurveyTimer(after: description.places == before ? .zero : PlaceSurvey.shortestPause) { driver in
                driver.survey.isRunning = false
                guard !driver.survey.isDue else { return driver.surveyPlaces() }
                driver.replaceSurveyTimer(after: PlaceSurvey.pause) { $0.surveyPlaces() }
            }
        }
    }

    private func replaceSurveyTimer(after delay: Duration, _ action: @escaping (AgentDriver) -> Void) {
        survey.timer?.cancel()
        survey.timer = environment.time.after(delay) { [weak self] in self.map(action) }
    }

    /// Finds one row for each name. Without an answer from the engine, a volume counts as being there.
    private func examinePlaces(_ names: [String], done: @escaping ([PlaceFacts]) -> Void) {
        guard !names.isEmpty else { return done([]) }
        let (files, work) = (environment.files, environment.work)
        (runners.first { $0.name == "container" } ?? runners[0]).listPlaces { [weak self] engine in
            if let engine { self?.survey.folders = engine.folders }
            work.diskJob({ names.map { Self.examine($0, engine, files) } }, done: done)
        }
    }

    private static func examine(_ name: String, _ engine: EnginePlaces?, _ files: any Files) -> PlaceFacts {
        var facts = PlaceFacts { ($0.name, $0.exists) = (name, engine == nil) }
        if PlaceName(name).isPath {
            facts = files.examinePlace(name)
        } else if let folder = engine?.folders[name] {
            (facts.exists, facts.identity) = (true, files.examinePlace(folder).identity)
        }
        facts.writer = engine?.writers[name] ?? ""
        if !facts.writer.isEmpty { facts.hasContent = true }
        return facts
    }

    /// Creates the folders that the leader has allowed, and rejects a task whose place is not the one that had its data.
    /// Otherwise passes it on, with what was found.
    func checkPlaces(of task: StoredTask, done: @escaping (StoredTask) -> Void) {
        guard !task.createdSources.isEmpty else { return comparePlaces(of: task, done: done) }
        let files = environment.files
        environment.work.diskJob {
            task.createdSources.lazy.compactMap { Self.createFolder($0, isGuarded: task.bindGuard != nil, files) }.first
        } done: { [weak self] failure in
            guard let self, !isShut else { return }
            guard let failure else { return comparePlaces(of: task, done: done) }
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
        guard !task.places.isEmpty else { return done(task) }
        examinePlaces(task.places.map(\.name)) { [weak self] found in
            guard let self, !isShut else { return }
            for facts in found { survey.found[facts.name] = facts }
            describeNode()
            if let (_, lost) = zip(task.places, found).first(where: { $1.isOther(than: $0.identity) }) {
                let why = lost.exists ? "is not the one that had the data" : "is gone"
                let fault = Fault(.volumeAway, text: "\(PlaceName(lost.name)) \(why)")
                return stepAgent(.runner(task.id, .program(.failed(reason: fault))))
            }
            var checked = task
            checked.places = found
            done(checked)
        }
    }
}
