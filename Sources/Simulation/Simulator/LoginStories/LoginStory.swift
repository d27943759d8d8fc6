import Managing
import Meanings
import Model
import Node
import Store
import Wire

/// Plays one story about a rotating database login on a cluster of real daemons. `LoginJudge` has the demands.
///
/// The seed decides whether the server is PostgreSQL or MariaDB, whether it is a service of the applications' stack or
/// outside the cluster, and how long the pauses between events are.
package final class LoginStory: ClusterStory {
    let plot: LoginPlot
    let server: SimulatedServer
    let applications: SimulatedApplications
    let judge: LoginJudge
    /// The server's logins as they were before each rotation.
    var databaseCopies: [[String: String]] = []

    private static let seedSecret = "admin"
    private static let serverService = "\(Application.stack)_db"
    /// The longest overlap, the two minutes that a verdict may take, and some time for a rollout.
    private static let verdictSeconds: UInt64 = 200

    /// All applications begin here, and every trouble with a node hits this one.
    var worker: SimulatedNode { cluster.workers[0] }

    package init(_ plot: LoginPlot) {
        let cluster = ClusterSimulation(seed: plot.seed, managers: 3, workers: 1)
        self.plot = plot
        server = SimulatedServer(cluster.world.pick([.postgres, .postgres, .mariadb]), in: cluster.world)
        applications = SimulatedApplications(of: server, in: cluster.world)
        judge = LoginJudge(cluster, server, applications)
        super.init(cluster)
    }

    package func play() throws(Failure) {
        try setUp()
        for event in plot.events {
            judge.noteProblems(try problems())
            cluster.noteInStory("event: \(event.rawValue)")
            let endEarlier = endTrouble.take()
            try perform(event)
            // The next event comes before this one's rollout, during it, before its verdict, or after that.
            try cluster.advanceSeconds(world.pick([0, 1, 3, 12, 30, 130]))
            try endEarlier?()
        }
        try endTrouble.take()?()
        try bringApplicationsBack()
        try checkOldLogins()
    }

    // MARK: - The beginning of a story

    private func setUp() throws(Failure) {
        world.behaviour = applications
        world.server = server
        world.hasDatabases = true
        world.build = 1
        nodeRemoved = { [judge] in judge.noteAbandoned($0.host) }
        for node in cluster.nodes {
            node.isOutdated = false
            node.logSizes.snapshotEntries = 1000
        }
        try cluster.startDaemons("\(plot)")
        applications.planWork()
        judge.planLooks()
        try createSecrets()
        for other in hosts where other !== worker { try setAvailability(.pause, of: other) }
        for application in plot.applications { try require(.putService(PutService { $0.spec = application.spec })) }
        try cluster.advance(for: 60, until: { allRun }, else: { "the applications do not start" })
        for other in hosts where other !== worker { try setAvailability(.active, of: other) }
        try cluster.advanceSeconds(3)
        databaseCopies = [server.logins]
        backup = try takeBackup()
    }

    private func createSecrets() throws(Failure) {
        var seed = PutSecret()
        seed.spec = SecretSpec { $0.name = Self.seedSecret }
        seed.value = newValue()
        try require(.putSecret(seed))
        let isService = world.pick([false, true])
        if isService { try createServerService() }
        var driver = Driver()
        driver.name = server.product.rawValue
        driver.options = ["host": isService ? Self.serverService : "db.example", "role": "app", "tls": "false"]
        cluster.noteInStory("the server is \(driver.name) at \(driver.options["host"] ?? "")")
        var spec = SecretSpec()
        spec.name = Application.password
        spec.driver = driver
        spec.rotation = RotationSpec {
            $0.seeds = ["password": Self.seedSecret]
            $0.members = ["username": Application.user]
        }
        try require(.putSecret(PutSecret { $0.spec = spec }))
        try cluster.advance(
            for: 60, until: { judge.currentLogin != nil && !server.logins.isEmpty },
            else: { "the secret gets no first login" })
        // The value is valid once the driver has reported.
        try cluster.advanceSeconds(2)
    }

    private func createServerService() throws(Failure) {
        var task = TaskSpec()
        task.program = ProgramSpec {
            $0.command = ["database"]
            $0.stopGraceMilliseconds = 400
        }
        let spec = Application.spec(
            named: Self.serverService, task, replicas: 1, constraint: "node.hostname==\(StoryStack.desk)")
        try require(.putService(PutService { $0.spec = spec }))
        server.isRunning = { [host = desk.host] in host.programs.values.contains { $0.isStarted && $0.isAlive } }
    }

    // MARK: - The end of a story

    private var allRun: Bool {
        let running = applications.running.filter { !$0.program.isStopping }
        return plot.applications.allSatisfy { application in
            running.count { $0.application == application } == application.replicas
        }
    }

    var activeRollout: Rollout? {
        cluster.leadersStore.flatMap { store in store.activeRollouts.first.flatMap { store.rollouts[$0] } }
    }

    /// Waits until the cluster has nothing left to decide, or has had the time for each verdict.
    private func awaitVerdicts() throws(Failure) {
        var calm = 0
        for _ in 0..<Self.verdictSeconds where calm < 8 {
            try cluster.advanceSeconds(1)
            let isDone = allRun && activeRollout == nil && server.committing.isEmpty && judge.oldLogins.isEmpty
            calm = isDone ? calm + 1 : 0
        }
    }

    /// An operator who sees that something is wrong does not wait five minutes for the next routine check.
    private func checkedProblems() throws(Failure) -> [Problem] {
        try changeSecret(VersionChange { $0.checks = true })
        try cluster.advanceSeconds(3)
        return try problems()
    }

    private func bringApplicationsBack() throws(Failure) {
        for _ in 0..<5 {
            try awaitVerdicts()
            guard !judge.lockedOut.isEmpty || activeRollout != nil else { return }
            let open = try checkedProblems()
            judge.noteProblems(open)
            try followAdvice(of: open)
        }
        let open = try problems().map(\.words)
        if let client = judge.lockedOut.first {
            throw cluster.failure("locked-out: no advice lets \(client) log in again: \(open)")
        }
        throw cluster.failure("locked-out: no advice ends the rollout: \(open)")
    }

    /// Rotates if a problem advises that, or else runs every restart and resumption that one advises. This operator
    /// never types `secret retire`, which would excuse the harm.
    private func followAdvice(of problems: [Problem]) throws(Failure) {
        let commands = problems.flatMap(\.commands)
        if commands.contains(where: { $0.starts(with: ["secret", "rotate"]) }) {
            cluster.noteInStory("the operator runs: conclave secret rotate")
            return try rotateSecret()
        }
        for words in commands {
            if words.starts(with: ["service", "update", "--force"]), words.count > 3 {
                var replace = ReplaceService()
                replace.reference = words[3]
                replace.restart = true
                try ask(.replaceService(replace))
            } else if words.starts(with: ["secret", "rollout", "resume"]) {
                try steerRollout(.resume)
            } else {
                continue
            }
            cluster.noteInStory("the operator runs: conclave \(words.joined(separator: " "))")
        }
    }

    private func checkOldLogins() throws(Failure) {
        // The stories about data judge what a restored cluster does with its services.
        guard allRun || cluster.isRestored else { throw cluster.failure("locked-out: an application does not run") }
        guard !judge.oldLogins.isEmpty else { return }
        let open = try checkedProblems().filter { $0.object?.name == Application.password }
        if open.isEmpty, let login = judge.oldLogins.first {
            throw cluster.failure("forgotten: \(login) still works, and no problem says why")
        }
        guard allRun, let login = judge.falselyKeptLogins.first else { return }
        throw cluster.failure("kept: \(login) still works, and no application needs it: \(open.map(\.words))")
    }
}
