import Testing

/// The operator's page, from top to bottom, on hosts that have nothing but the package.
@Suite(.enabled(if: isRoot, "hosts need root"))
struct OperationsTests {
    private let page: Page

    init() throws { page = try Page("Sources/Manual.docc/Operations.md") }

    @Test func `every command of the page works`() throws {
        let hosts = try BootedHosts(4)
        defer { hosts.tearDown() }
        #expect(page.steps.count > 80)
        try page.follow(on: hosts)
    }

    @Test func `every command that the page mentions is among those`() { #expect(page.unrunCommands == []) }
}
