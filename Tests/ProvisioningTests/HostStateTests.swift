import HostChecks
import Testing

@testable import Provisioning

@Test(arguments: [
    (#""State":"active, lease held, 0 tasks","HasSession":true,"OwnTasks":2"#, true),
    (#""State":"in other words","HasSession":true,"OwnTasks":0"#, false),
])
func `a host's tasks are read from a count, and never from words`(fields: String, hasTasks: Bool) {
    let state = HostState(HostFacts("status={\(fields)}"))
    #expect(state.hasSession && state.hasTasks == hasTasks)
}

@Test(arguments: [("0.9.0-1", true), ("0.11.0-1", false)])
func `only a daemon that is too old to report its session is taken to have one`(version: String, hasSession: Bool) {
    #expect(HostState(HostFacts("package=installed \(version)\nstatus={}")).hasSession == hasSession)
}

/// The first two bytes of the managers' identities in `Tests/IntegrationTests/Releases`.
@Test(
    arguments: [("8 1", 1), ("8 2", 3), ("   8   3", 4), ("8 11", 12), ("", nil), ("18 2", nil)] as [(String, Int64?)])
func `a stopped manager's level is read from its identity`(start: String, level: Int64?) {
    #expect(HostState(HostFacts("identity=\(start)")).level == level)
}

@Test(
    arguments: [("0.1.0", 3), ("0.4.1-1", 6), ("0.10.0-2", 12), ("0.11.0", 13), ("", nil), ("0", nil)]
        as [(String, Int64?)])
func `a release's level follows from its version`(version: String, level: Int64?) {
    #expect(Release.level(of: version) == level)
}
