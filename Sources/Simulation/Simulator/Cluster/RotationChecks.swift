import Bytes
import Model
import Platform
import Queries
import SharedRules
import Store
import Worker

/// The programs and the database of the scenario of rollouts, and the invariants that they can see (O1 to O5, O8 to O12).
///
/// A content is `NAME SERIAL QUALITY`. The members of a set share a serial. Verification refuses `bad`; a program that
/// reads `fatal` fails, and one that reads `quit` ends with exit code 0. A program's last argument is the serial at which its spec was written.
final class RotationChecks: ProgramBehaviour {
    private struct Seen {
        var shown: Set<[UInt8]> = []
        var verified: Set<[UInt8]> = []
        var read: Set<[UInt8]> = []
        /// When the program's health check begins to pass, and whether one has.
        var readyAt: UInt64 = 0
        var isReady = false
        /// The serials that the task was shown or asked to verify, and those that it refused.
        var reached: Set<Int> = []
        var refused: Set<Int> = []
        /// The password that a program without an on-change has read once, and relies on.
        var login: [UInt8]?
    }

    static let setMembers = ["cert", "key", "conf"]

    private unowned let cluster: ClusterSimulation
    private let rotator: SimulatedRotator
    /// The newest state that any manager has applied.
    private(set) var store = ReplicatedStore()
    /// The credentials that the hooks have made.
    private(set) var database: Set<[UInt8]> = []
    var hooksFail = false
    private var contents: [String: [UInt64: [UInt8]]] = [:]
    private var seen: [TaskID: Seen] = [:]
    /// The positions that have shown each content, and how many each rollout allows of a version.
    private var holders: [[UInt8]: Set<String>] = [:]
    private var allowances: [String: [RolloutID: Int]] = [:]
    /// The contents that a verification has refused.
    private var refused: Set<[UInt8]> = []
    private var states: [RolloutID: Rollout] = [:]
    /// The serial of each service's last deploy with the set, while the set's rollouts have gone forward since.
    private var deploys: [String: Int] = [:]
    /// A leader shows its own tasks an entry's effects in the turn that applies it, before `store` has that entry.
    private var unjudged: [(task: TaskID, shown: Int)] = []
    private var nextLedgerCheck: UInt64 = 0
    /// How many rollouts have ended in each state.
    private(set) var ends: [String: Int] = [:]
    /// How often each of the rarer cases was met.
    private(set) var cases: [String: Int] = [:]
    /// How often each task was told of a change, since the scenario last cleared this.
    var notices: [TaskID: Int] = [:]
    /// The last entry at which the store was free to retire the credentials of programs that are not told.
    private var waived = Index.zero

    init(_ cluster: ClusterSimulation, _ rotator: SimulatedRotator) {
        self.cluster = cluster
        self.rotator = rotator
    }

    func learnValue(_ held: HeldValue) {
        guard let name = store.secret(held.secretID)?.name, contents[name]?[held.version] == nil else { return }
        contents[name, default: [:]][held.version] = unsafe held.value.borrow { unsafe [UInt8]($0) }
    }

    func content(of source: Source, _ version: UInt64) -> [UInt8]? {
        guard let object = store.versioned(source) else { return nil }
        if let data = object[version: version]?.data, !data.isEmpty {
            contents[object.name, default: [:]][version] = SimulatedTemplate.removed(from: data.array)
        }
        return contents[object.name]?[version]
    }

    private static func words(_ content: [UInt8]?) -> [Substring] {
        String(decoding: content ?? [], as: UTF8.self).split(separator: " ")
    }

    private static func isBad(_ content: [UInt8]) -> Bool { String(decoding: content, as: UTF8.self).hasSuffix(" bad") }

    private static func serial(of content: [UInt8]?) -> Int? { words(content).dropFirst().first.flatMap { Int($0) } }

    /// The files of the running tasks that the cluster counts on, with those tasks.
    var liveFiles: [(task: StoredTask, files: [String: [UInt8]])] {
        cluster.nodes.flatMap { node in
            node.host.programs.keys.sorted().compactMap { id in
                guard node.host.programs[id]?.isAlive == true, let task = store.task(id), isCountedOn(task) else {
                    return nil
                }
                return (task, node.host.shown[id] ?? [:])
            }
        }
    }

    private func isCountedOn(_ task: StoredTask) -> Bool {
        task.isAlive && store.node(task.nodeID)?.status?.state != .down
    }

    // MARK: - Programs

    func filesShown(_ files: [String: [UInt8]], to id: TaskID, on host: SimulatedHost) {
        let serials = Set(Self.setMembers.compactMap { Self.serial(of: files[$0]) })
        if serials.count > 1 {
            cluster.recordViolation("O3: task \(id) reads a set of the serials \(serials.sorted())")
        }
        guard let task = store.task(id) else { return }
        unjudged.append((id, Self.serial(of: files["conf"]) ?? 0))
        for (name, content) in files where !name.hasSuffix(".previous") && seen[id]?.shown.contains(content) != true {
            holders[content, default: []].insert(task.name)
            if host.programs[id] != nil, mustRefuse(content, of: name, task, beforeSwap: true) {
                cluster.recordViolation("O4: \(task.name) is shown a value of \(name) that its verification refuses")
            }
            if name == "db", isCountedOn(task), !database.contains(content) {
                cluster.recordViolation("O5: \(task.name) is shown a value of db that has no credential")
            }
        }
        seen[id, default: Seen()].shown.formUnion(files.values)
        seen[id]?.reached.formUnion(files.values.compactMap { Self.serial(of: $0) })
        if host.programs[id]?.isStarted == true, seen[id]?.isReady == false { count("changes in a starting task") }
    }

    func checkJointDeploys() {
        for (id, shown) in unjudged {
            guard let task = store.task(id), let deployed = store.service(task.serviceID).flatMap({ deploys[$0.name] }),
                let program = task.spec?.program?.command.last.flatMap({ Int($0) }),
                (program >= deployed) != (shown >= deployed)
            else { continue }
            cluster.recordViolation("O8: the program \(program) of \(task.name) is shown the set \(shown)")
        }
        unjudged = []
    }

    private func followDeploys() {
        guard let rollout = try? store.findRollout("conf"), rollout.state.isForward, rollout.spec?.rollback != true,
            let step = rollout.steps.first(where: { $0.name == "conf" })
        else { return deploys = [:] }
        guard let serial = Self.serial(of: content(of: step.source, step.to)) else { return }
        if let service = rotator.deployed[serial] { deploys[service] = serial }
    }

    /// Whether a task's verification refuses a content that no rollout has completed.
    ///
    /// - Parameter beforeSwap: whether only a verification counts that names the staged files.
    private func mustRefuse(_ content: [UInt8], of name: String, _ task: StoredTask, beforeSwap: Bool = false) -> Bool {
        guard Self.isBad(content) else { return false }
        let file = task.spec.files.first { $0.name == name && $0.pin == 0 }
        let verify: [String] = file?.reaction?.verify ?? []
        return !verify.isEmpty && (!beforeSwap || verify.last == "$CONCLAVE_SECRETS")
            && key(of: content, name).flatMap { allowances[$0]?[.none] } == nil
    }

    private func key(of content: [UInt8], _ name: String) -> String? {
        contents[name]?.first { $0.value == content }.map { "\(name)@\($0.key)" }
    }

    /// `verify NAME FOLDER` judges one file, or all for the name `all`.
    func runCommand(_ words: [String], in task: TaskID, staged: [String: [UInt8]]?, on host: SimulatedHost) -> Int32 {
        if words.first == "health" {
            guard cluster.world.now >= seen[task]?.readyAt ?? 0 else { return 1 }
            seen[task]?.isReady = true
        }
        guard words.first == "verify" else {
            if words.first == "reload" { programTold(task, on: host) }
            return 0
        }
        checkReady(task, for: "verified", on: host)
        guard let files = words.last?.hasSuffix("..staged") == true ? staged : host.shown[task] else { return 2 }
        if words.last == SimulatedRotator.usualFolder { count("verifications after the swap") }
        if staged != nil, host.programs[task]?.launch.spec.program?.reaction?.restart == true {
            count("verifications before a restart")
        }
        let judged = files.filter { words[1] == "all" ? !$0.key.hasSuffix(".previous") : $0.key == words[1] }.values
        let bad = judged.filter(Self.isBad)
        guard bad.isEmpty else {
            refused.formUnion(files.values)
            seen[task]?.refused.formUnion(bad.compactMap { Self.serial(of: $0) })
            return 1
        }
        seen[task, default: Seen()].verified.formUnion(files.values)
        return 0
    }

    func programStarted(_ program: SimulatedProgram, on host: SimulatedHost) {
        let id = program.launch.task
        let spec = Optional(program.launch.spec)
        let world = cluster.world
        let kind = ProgramKind(spec)
        seen[id, default: Seen()].readyAt = world.now + kind.startTime(in: world)
        seen[id]?.isReady = kind != .slow
        // `conf` may be or become a template that names the password.
        let reactions = spec.files.filter { ["db", "conf"].contains($0.name) }.compactMap(\.reaction)
        if !reactions.contains(where: { $0.notifies || $0.restart }) { seen[id]?.login = host.shown[id]?["db"] }
        if let life = kind.life(in: world) { program.exit(0, life) }
        readFiles(id, on: host)
    }

    func programTold(_ task: TaskID, on host: SimulatedHost) {
        checkReady(task, for: "told", on: host)
        notices[task, default: 0] += 1
        if host.programs[task]?.launch.spec.program?.reaction != nil { count("notices for a whole service") }
        readFiles(task, on: host)
    }

    private func checkReady(_ task: TaskID, for action: String, on host: SimulatedHost) {
        guard seen[task]?.isReady != true else { return }
        cluster.recordViolation("O10: \(host.programs[task]?.launch.name ?? "") is \(action) before it is ready")
    }

    private func readFiles(_ task: TaskID, on host: SimulatedHost) {
        let files = (host.shown[task] ?? [:]).filter { !$0.key.hasSuffix(".previous") }.values
        seen[task, default: Seen()].read.formUnion(files)
        let qualities = files.map { Self.words($0).last }
        guard qualities.contains("fatal") || qualities.contains("quit") else { return }
        host.programs[task]?.exit(qualities.contains("fatal") ? 1 : 0, cluster.world.below(300_000))
    }

    private func count(_ name: String) { cases[name, default: 0] += 1 }

    func runHook(_ program: String, value: [UInt8]) -> String? {
        if hooksFail, cluster.world.below(8) == 0 { return "the database is down" }
        guard program == "retire" else {
            database.insert(value)
            return nil
        }
        database.remove(value)
        for (task, files) in liveFiles where files["db"] == value {
            cluster.recordViolation("O5: \(Self.words(value)) is retired while \(task.name) has it")
        }
        for (task, _) in liveFiles where seen[task.id]?.login == value && task.meta?.specRevision ?? .zero > waived {
            cluster.recordViolation("O12: \(Self.words(value)) is retired, and nobody has told \(task.name)")
        }
        return nil
    }

    // MARK: - The store and the ledger

    func checkStore(_ new: ReplicatedStore) {
        guard new.index > store.index else { return }
        store = new
        for object in (new.allSecrets as [any Versioned]) + new.allConfigs {
            allowances["\(object.name)@\(object.completed)", default: [:]][.none] = Int(Int32.max)
            _ = content(of: object.source, object.newest?.number ?? 0)
        }
        for (id, rollout) in new.rollouts where states[id]?.meta != rollout.meta {
            checkBatches(of: rollout, before: states[id])
            if rollout.state.hasEnded { ends[rollout.state.word, default: 0] += 1 }
            if rollout.state == .rolledBack { checkRolledBack(rollout) }
            if rollout.state == .completed { checkCompleted(rollout) }
            if rollout.troubles != states[id]?.troubles { checkFailures(of: rollout) }
            if rollout.steps.first?.name == "db", rollout.spec?.keepsForUnnotified == false { waived = new.index }
            states[id] = rollout
        }
        followDeploys()
        for (name, versions) in contents {
            for (version, content) in versions {
                let count = holders[content]?.count ?? 0
                let allowed = allowances["\(name)@\(version)"]?.values.reduce(0, +) ?? 0
                if count > allowed {
                    cluster.recordViolation("O1: \(count) positions have had \(name)@\(version), not \(allowed)")
                }
            }
        }
    }

    private func checkBatches(of rollout: Rollout, before: Rollout?) {
        let canary = Int(rollout.spec?.canary ?? 0)
        let parallelism = Int(rollout.pace.parallelism ?? 1)
        // An ended rollout has forgotten its batches, and one may have begun in the same turn.
        let batches = rollout.state.hasEnded ? before.map { $0.batches.count } ?? 0 : rollout.batches.count
        var allowed = (0..<batches).reduce(0) {
            $0 + ($1 == 0 && canary > 0 ? canary : parallelism == 0 ? 1000 : parallelism)
        }
        let whole = (rollout.state.hasEnded ? before : rollout)?.reached.count { $0.slot == 0 } ?? 0
        allowed += whole * SimulatedRotator.maxReplicas
        for step in rollout.steps { allowances["\(step.name)@\(step.to)", default: [:]][rollout.id] = allowed }
        if rollout.batches.dropLast().contains(where: { $0.settled == .zero }) {
            cluster.recordViolation("O1: a batch of \(rollout.name) began before the last one had settled")
        }
        let isBeyondCanary = rollout.reachesAll || rollout.reached.count { $0.batch + 1 == batches } > canary
        let isTried = rollout.steps.contains { step in
            content(of: step.source, step.to).map { holders[$0] != nil || refused.contains($0) } ?? false
        }
        if canary > 0, !rollout.state.hasEnded, isBeyondCanary, !isTried {
            cluster.recordViolation("O1: \(rollout.name) went beyond its canary, which no task has tried")
        }
    }

    /// A refusal counts if the leader knows of it: it is recorded, or its task still runs.
    private func checkCompleted(_ rollout: Rollout) {
        let live = liveFiles.map(\.task).filter(\.isActive)
        for step in rollout.steps where step.to != step.from {
            guard let serial = Self.serial(of: content(of: step.source, step.to)) else { continue }
            let isRefused = !rollout.troubles.isEmpty || live.contains { seen[$0.id]?.refused.contains(serial) == true }
            if isRefused, !seen.values.contains(where: { $0.reached.contains(serial) && !$0.refused.contains(serial) })
            {
                cluster.recordViolation("O9: \(step.name)@\(step.to) has completed, and no task has taken it")
            }
        }
        if rollout.spec?.rollback == true, rollout.steps.count > 1 { count("sets taken back") }
        if let db = try? store.findSecret("db"), !store.credentialNeeds.keptCredentials(of: db).isEmpty {
            count("kept credentials")
        }
        let ended = store.allTasks.filter { $0.state == .complete && $0.meta?.revision ?? .zero > rollout.attempt }
        if ended.contains(where: { ProgramKind($0.spec) == .job }) { count("completions with a finished job") }
        if ended.contains(where: { ProgramKind($0.spec) == .cycle }) { count("completions with a regular end") }
    }

    /// A job whose tasks have only ever finished can't be blamed for an end.
    private func checkFailures(of rollout: Rollout) {
        for failure in rollout.troubles where failure.reason.hasPrefix("it ended") {
            let tasks = store.allTasks.filter { $0.name == failure.task && ProgramKind($0.spec) == .job }
            guard states[rollout.id]?.troubles.contains(failure) != true,
                tasks.contains(where: { $0.state == .complete }),
                tasks.allSatisfy({ $0.status?.error.isEmpty != false })
            else { continue }
            cluster.recordViolation("O11: the rollout of \(rollout.name) blames \(failure.task), which has finished")
        }
    }

    private func checkRolledBack(_ rollout: Rollout) {
        let excused = rollout.troubles.filter { $0.fault?.reason == .rollbackFailed }.map(\.task)
        for step in rollout.steps where store.versioned(step.source)?.standing?.rolloutID == rollout.id {
            for (task, files) in liveFiles where !excused.contains(task.name) {
                guard let shown = files[step.name], shown != content(of: step.source, step.from) else { continue }
                cluster.recordViolation("O2: \(rollout.name) is rolled back, and \(task.name) has \(Self.words(shown))")
            }
        }
    }

    /// Whether a line answers the attempt under way; a task that is about to be replaced may keep an abandoned version.
    private func isCounted(_ line: HeldVersion, of task: StoredTask) -> Bool {
        guard let due = store.taskVersions.versions(for: task)[line.source] else { return false }
        return due.trial && due.version == line.version && due.attempt <= line.attempt
    }

    func checkLedger(_ ledger: [TaskID: [HeldVersion]]) {
        guard cluster.world.now >= nextLedgerCheck else { return }
        nextLedgerCheck = cluster.world.now + 5000
        for line in ledger.values.joined() {
            guard let content = content(of: line.source, line.version) else { continue }
            let seen = seen[line.taskID] ?? Seen()
            if line.confirmed, Self.isBad(content), let task = store.task(line.taskID),
                let name = store.versioned(line.source)?.name,
                mustRefuse(content, of: name, task), isCounted(line, of: task)
            {
                cluster.recordViolation("O4: \(task.name) confirms a value of \(name) that its verification refuses")
            }
            func checkClaim(_ claim: String, against truth: Set<[UInt8]>) {
                guard !truth.contains(content) else { return }
                cluster.recordViolation(
                    "O4: the ledger says that \(Self.words(content)) was \(claim) in \(line.taskID)")
            }
            if line.verified != .zero { checkClaim("verified", against: seen.verified) }
            if line.swapped != .zero { checkClaim("swapped", against: seen.shown) }
            if line.stage == .notified { checkClaim("notified", against: seen.read) }
        }
    }
}
