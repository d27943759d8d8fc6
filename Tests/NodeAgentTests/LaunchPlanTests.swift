import Linux
import Model
import Platform
import Testing
import Wire

@testable import NodeAgent

struct LaunchPlanTests {
    private var plan = LaunchPlan(options: AgentDriver.Options(stateDirectory: "/state", runDirectory: "/run"))
    private var task = StoredTask {
        ($0.serviceName, $0.userBase, $0.userOrdinal) = ("web", 200_000, 3)
        $0.spec = TaskSpec { $0.program = ProgramSpec() }
    }

    @Test mutating func `a service keeps the default range of its creation, unless the operator chose one`() throws {
        #expect(try plan.user(of: task, in: LinuxFiles()).uid == 200_003)
        task.userBase = .max - 2
        #expect(try plan.user(of: task, in: LinuxFiles()).uid == 1_900_000_003)
        (task.userBase, plan.options.users.range) = (200_000, 500_000...500_009)
        #expect(try plan.user(of: task, in: LinuxFiles()).uid == 500_003)
    }

    @Test mutating func `an engine gets a service's own domain name, and no other service's`() throws {
        let other = "api.shop.conclave.internal"
        task.spec?.networks = [NetworkAttachment { ($0.network, $0.aliases) = ("local", [other, "www"]) }]
        task.spec?.program?.hostname = other
        task.aliases = [other]
        let launch = try plan.launch(of: task, as: UserTable.User(uid: 0, gid: 0), folders: nil)
        #expect(launch.spec.networks.map(\.aliases) == [["www", "web", "web.conclave.internal"]])
        #expect(launch.hostname == task.id.short)
    }

    @Test mutating func `a service that was made like a new one keeps only its view of the engine's swarm`() throws {
        let user = UserTable.User(uid: 0, gid: 0)
        let earlier = try plan.launch(of: task, as: user, folders: nil)
        #expect(earlier.keepsSwarm && !earlier.usesEngineLogs)
        task.firstLevel = 14
        #expect(try !plan.launch(of: task, as: user, folders: nil).keepsSwarm)
        task.firstLevel = EarlierRules.lastLevelThatSeesEngineSwarm
        let migrated = try plan.launch(of: task, as: user, folders: nil)
        #expect(migrated.keepsSwarm && migrated.usesEngineLogs)
    }

    @Test mutating func `a running task is warned of an account with its ID, and of a group that is not allowed`() {
        #expect(plan.warnings(about: task, runningAs: 1_900_000_003, in: LinuxFiles()).isEmpty)
        #expect(plan.warnings(about: task, runningAs: 1, in: LinuxFiles()).first?.contains("/etc/passwd") == true)
        task.spec?.program?.groups = ["1"]
        let warnings = plan.warnings(about: task, runningAs: 1_900_000_003, in: LinuxFiles())
        #expect(warnings.first?.contains("--allow-task-group") == true)
    }
}
