import TestTraits
import Testing

// The operator's tours, on hosts that have nothing but the package and what it depends on.

@Suite(.ownProcess, .enabled(if: isRoot, "hosts need root"))
struct OperationsTests {
    @Test func `the pages on nodes, secrets and monitoring work`() throws {
        let hosts = try BootedHosts(4, withDependencies: true)
        defer { hosts.tearDown() }
        try Tour.operations.followPages(on: hosts)
    }
}

@Suite(.ownProcess, .enabled(if: isRoot, "hosts need root"))
struct RecoveryPagesTests {
    @Test func `the pages on backups, upgrades, keys and lost managers work`() throws {
        let hosts = try BootedHosts(3, withDependencies: true)
        defer { hosts.tearDown() }
        try Tour.recovery.followPages(on: hosts)
    }
}
