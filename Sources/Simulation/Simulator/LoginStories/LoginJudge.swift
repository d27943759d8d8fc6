import Meanings
import Model
import Node
import Platform
import Store

/// The judge of a story about logins. It knows who could log in, and nothing of why a login was kept or ended.
///
/// Each complaint begins with the name of its demand:
///
/// - `needed`: no `retire` ends a login that an application needs, now or at its next start.
/// - `last`: no `retire` ends the last login that works.
/// - `rollout`: no rollout completes, or is rolled back, with tasks on a login that the server lacks.
/// - `forgotten`: in the end every old login has ended, or a problem says why not.
/// - `kept`: no login stays that no application could still need.
/// - `locked-out`: the problems' advice brings back each application that can take a new login.
final class LoginJudge {
    private typealias Client = SimulatedApplications.Client

    private unowned let cluster: ClusterSimulation
    private let server: SimulatedServer
    private let applications: SimulatedApplications
    /// The logins that a person has ordered to end.
    private var ordered: Set<String> = []
    /// The tasks and volumes on the nodes that a person has given up. A volume counts again once a task starts on it.
    private var abandonedTasks: Set<TaskID> = []
    private var abandonedVolumes: Set<UInt64> = []
    /// Whether a problem has named a session of the hidden login, so that the cluster must remember it.
    private var isHiddenLoginKnown = false
    private var hiddenAddresses: Set<String> = []
    /// The logins that may stay: an application took them for good, or a restore hid them from the cluster.
    private var mayStay: Set<String> = []
    /// The rollouts that go on, and whether each has reached a task.
    private var rollouts: [RolloutID: Bool] = [:]

    /// What changes this shortly before a login or a rollout ends comes after the cluster's last look.
    private static let blindMicroseconds: UInt64 = 2_000_000

    init(_ cluster: ClusterSimulation, _ server: SimulatedServer, _ applications: SimulatedApplications) {
        self.cluster = cluster
        self.server = server
        self.applications = applications
        server.loginEnding = { [unowned self] in checkEnd(of: $0) }
        server.loginMade = { [unowned self] login in
            self.cluster.noteInStory("the server has the login \(login.name)")
            ordered.remove(login.name)
        }
        applications.clientStarted = { [unowned self] in noteStart(of: $0) }
    }

    private var now: UInt64 { cluster.world.now }
    private var isJustRestored: Bool { server.restoredAt.map { now < $0 + Self.blindMicroseconds } ?? false }

    private func noteStart(of client: Client) {
        cluster.noteInStory("\(client.name) starts with \(client.login.name)")
        if client.application.keepsFirstLogin { mayStay.insert(client.login.name) }
        if client.application == .hides { hiddenAddresses.insert(client.address) }
        for volume in (client.program.mounts?.folders ?? [:]).values { abandonedVolumes.remove(volume.identity) }
    }

    // MARK: - When a login ends

    private func checkEnd(of login: SimulatedLogin) {
        cluster.noteInStory("the driver ends the login \(login.name)")
        guard !ordered.contains(login.name) else { return }
        if let user = user(of: login) { cluster.recordViolation("needed: \(login.name) is ended, and \(user)") }
        guard server.logins.count == 1, !isJustRestored else { return }
        cluster.recordViolation("last: \(login.name) is ended, and the server has no other login")
    }

    /// Who needs a login, as the end of a sentence.
    private func user(of login: SimulatedLogin) -> String? {
        if let client = applications.running.first(where: { $0.login == login && isProtected($0) }) {
            return "\(client.name) uses it\(cluster.nodes[client.host.index].isRunning ? "" : " without a daemon")"
        }
        let file = applications.saved.first {
            $0.login == login && $0.application.keepsFirstLogin && !abandonedVolumes.contains($0.volume.identity)
        }
        if let file { return "\(file.application.service) has saved it for its next start" }
        guard applications.hidden == login, isHiddenLoginKnown else { return nil }
        return "a problem has named a session of \(Application.hides.service) with it"
    }

    private func isProtected(_ client: Client) -> Bool {
        guard !abandonedTasks.contains(client.program.launch.task), !isReplacedInSilence(client) else { return false }
        guard client.application == .hides else { return true }
        guard client.session?.isOpen == true, let since = client.connectedSince else { return false }
        return since + Self.blindMicroseconds <= now
    }

    private func isReplacedInSilence(_ client: Client) -> Bool {
        let node = cluster.nodes[client.host.index]
        guard !node.isRunning || node.unleasedAt > client.program.startedAt else { return false }
        let launch = client.program.launch
        if cluster.lastStarts[launch.name]?.at ?? 0 > client.program.startedAt { return true }
        // The successor has a node, and is about to start.
        guard let tasks = cluster.leadersStore?.tasks(of: launch.service) else { return false }
        return tasks.contains { $0.name == launch.name && $0.id != launch.task && $0.isAlive && $0.nodeID != .none }
    }

    // MARK: - When a rollout ends

    /// Looks for rollouts that have ended, ten times a second.
    func planLooks() {
        cluster.world.plan(after: 100_000) { [weak self] in
            guard let self else { return }
            if let store = cluster.leadersStore { followRollouts(in: store) }
            noteLoginsOfLeftTasks()
            planLooks()
        }
    }

    /// The cluster may end the login of a task that it has given up, but need not: while that task runs on, its sessions are
    /// real, and a login that was seen in a session stays until a person ends it.
    private func noteLoginsOfLeftTasks() {
        for client in applications.running {
            let sessions = [client.session].compactMap(\.self) + client.draining.map(\.session)
            let old = sessions.filter { $0.isOpen && $0.login != currentLogin }
            guard !old.isEmpty else { continue }
            let isLeft = abandonedTasks.contains(client.program.launch.task) || isReplacedInSilence(client)
            if isLeft { mayStay.formUnion(old.map(\.login)) }
        }
    }

    private func followRollouts(in store: ReplicatedStore) {
        for id in store.activeRollouts where rollouts[id] != true {
            rollouts[id] = store.rollouts[id]?.batches.isEmpty == false
        }
        for (id, hasReachedTask) in rollouts.sorted(by: { $0.key < $1.key }) {
            guard let rollout = store.rollouts[id], rollout.state.hasEnded else { continue }
            rollouts[id] = nil
            cluster.noteInStory("a rollout is \(rollout.state.word)")
            // A rollout that has failed before its first task has put no task on any login.
            if rollout.state == .completed || rollout.state == .rolledBack && hasReachedTask { checkEnd(of: rollout) }
        }
    }

    private func checkEnd(of rollout: Rollout) {
        let stranded = applications.running.first { client in
            let node = cluster.nodes[client.host.index]
            let isReachable = node.isRunning && node.leaseEnd > now && !isReplacedInSilence(client)
            // A node that has just returned may still have the login from before the rollout.
            let isOfRollout = client.given.name == currentLogin
            return isReachable && isOfRollout && !client.program.isStopping && !server.accepts(client.given)
        }
        guard let stranded, !isJustRestored else { return }
        cluster.recordViolation(
            "rollout: it is \(rollout.state.word), and \(stranded.name) has \(stranded.given.name), "
                + "which the server lacks")
    }

    // MARK: - At the end of a story

    /// The login of the completed version.
    var currentLogin: String? {
        cluster.leadersStore?.secret(named: Application.password).flatMap { $0[version: $0.completed] }?.obtained?
            .handle
    }

    var oldLogins: [String] { server.logins.keys.sorted().filter { [currentLogin] in $0 != currentLogin } }

    /// The old logins for which no application and no event is a reason.
    var falselyKeptLogins: [String] {
        // The cluster can't know which of its files a program without an on-change action still uses.
        guard !applications.running.contains(where: { $0.application == .readsOnce }) else { return [] }
        return oldLogins.filter { !mayStay.contains($0) }
    }

    /// The programs that can't log in, although a new login or a restart would help them.
    var lockedOut: [String] {
        applications.running.filter { !$0.application.keepsFirstLogin && !server.accepts($0.login) }.map(\.name)
    }

    // MARK: - What a person or an event has done

    func noteOrderToRetire() { ordered.formUnion(oldLogins) }

    /// After `node lost` or `node rm`.
    func noteAbandoned(_ host: SimulatedHost) {
        abandonedTasks.formUnion(host.programs.keys)
        abandonedVolumes.formUnion(applications.saved.filter { $0.host === host }.map(\.volume.identity))
    }

    func noteProblems(_ problems: [Problem]) {
        let texts = problems.filter { $0.knownCode == .credentialKept }.map(\.words)
        if texts.contains(where: { text in hiddenAddresses.contains { text.contains($0) } }) {
            isHiddenLoginKnown = true
        }
    }

    /// A restored database brings back logins that the cluster has ended.
    func noteRevived(_ names: some Sequence<String>) { mayStay.formUnion(names) }

    /// A restored cluster knows nothing of the logins, rollouts and evidence that came after its backup.
    func noteRestoredCluster() {
        mayStay.formUnion(server.logins.keys)
        mayStay.formUnion(server.committing.map(\.name))
        rollouts = [:]
        isHiddenLoginKnown = false
    }
}
