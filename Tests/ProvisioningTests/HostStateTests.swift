import HostChecks
import Testing

@testable import Provisioning

@Test(arguments: [
    (#""State":"active, lease held, 0 tasks","HasSession":true,"OwnTasks":2"#, true),
    (#""State":"in other words","HasSession":true,"OwnTasks":0"#, false),
    // The command line of 0.9.0 prints no counts.
    (#""State":"active, lease held, 10 tasks""#, true), (#""State":"active, lease held, 0 tasks""#, false),
])
func `a host's tasks are read from a count, and from words only if it has none`(fields: String, hasTasks: Bool) {
    let state = HostState(HostFacts("status={\(fields)}"))
    #expect(state.hasSession && state.hasTasks == hasTasks)
}
