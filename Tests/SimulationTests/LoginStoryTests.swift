import Simulator
import TestSupport
import Testing

/// More by `Tools/simulate --login-pairs` and `--login-stories`.
struct LoginStoryTests {
    /// Each story that has ever failed, with its applications and its seed.
    private static let onceFailed: [(events: String, applications: String, seed: UInt64)] = [
        // A saved or hidden login was ended.
        ("rotation", "saves", 2), ("rotation", "idles", 2), ("rotation", "hides", 2), ("stop,rotation", "saves", 3),
        // The login of a task on a silent node was ended.
        ("rotation,silent-daemon", "reads-once", 2), ("silent-daemon,rotation", "rereads,reads-once", 6),
        // Tasks were left on a login that a restored database lacked, or its last login was ended.
        ("rotation,overlap,restored-database,rollback", "rereads", 16),
        ("rotation,restored-database,overlap,stop,retire", "rereads", 2141),
        ("rotation,restored-database,slow-commit,lost-node,rotation,rotation", "rereads", 2086),
        // A pooler's last statements for a replaced task counted, although its node had returned and stopped it.
        ("silent-daemon,rotation", "pools", 1358),
        // A restored cluster ended the saved login of an application that had not run since.
        ("abort,overlap,restored-cluster,abort", "saves", 742),
        ("overlap,retire,stop,restored-cluster,slow-commit,backup", "idles,rewrites", 325),
        // A restored cluster has a paused rollout of a login that the restored database lacks.
        ("silent-daemon,pause,backup,new-leader,restored-database,restored-cluster", "restarts", 528),
        // A replaced task works on at the server, so its login rightly stays.
        ("rotation,silent-daemon", "restarts", 93),
    ]

    @Test(arguments: onceFailed)
    func `a story that once locked an application out keeps all demands`(
        events: String, applications: String, seed: UInt64
    ) throws {
        let events = try #require(LoginEvent.list(named: events))
        let applications = try #require(Application.list(named: applications))
        let plot = LoginPlot(events: events, applications: applications, seed: seed)
        #expect(throws: Never.self) { try LoginStory(plot).play() }
    }

    @Test(arguments: LoginEvent.allCases)
    func `one event leaves no old login to applications that take the new one`(event: LoginEvent) {
        let plot = LoginPlot(
            events: [event], applications: [.rereads, .reloads, .restarts, .rewrites, .pools], seed: 1)
        #expect(throws: Never.self) { try LoginStory(plot).play() }
    }

    @Test(arguments: [LoginEvent.rotation, .rollback, .newLeader, .serverAway, .stop])
    func `an event during an overlap leaves no old login either`(event: LoginEvent) {
        let plot = LoginPlot(events: [.overlap, event], applications: [.rereads, .rewrites], seed: 2)
        #expect(throws: Never.self) { try LoginStory(plot).play() }
    }

    @Test(arguments: Effort.seeds(UInt64(1)...8))
    func `a seeded story about logins keeps all demands`(seed: UInt64) {
        #expect(throws: Never.self) { try LoginStory(LoginPlot(seed: seed)).play() }
    }
}
