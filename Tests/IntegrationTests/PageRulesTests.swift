import TestTraits
import Testing

/// The checks of the manual fail on a page that is wrong.
@Suite(.ownProcess) struct PageRulesTests {
    /// Hosts on which the first two commands fail.
    private final class SlowHosts: Hosts {
        var commands = 0

        func run(_ host: Int, _ line: String, input: String?) -> Finished {
            commands += 1
            return Finished(code: commands > 2 ? 0 : 1, output: commands > 2 ? "ready" : "starting", errors: "")
        }
    }

    private func page(_ text: String) throws -> Page { try Page(Markdown("README.md", text: text)) }

    @Test(arguments: ["$ ask", "$ ask\nready", "$ ask\nstarting", "$ ask\nconclave: refused"])
    func `a command without the mark gets one try`(block: String) throws {
        let hosts = SlowHosts()
        let page = try page("```console\n\(block)\n```")
        #expect(throws: TestFailure.self) { try page.follow(on: hosts) }
        #expect(hosts.commands == 1)
    }

    @Test func `a command that is marked as waiting is repeated`() throws {
        let hosts = SlowHosts()
        try page("```console\n$ ask  # after a moment\nready\n```").follow(on: hosts)
        #expect(hosts.commands == 3)
    }

    @Test func `a line that differs from the real output is caught`() {
        #expect(Page.matches("ab12  web.1   host1 ", "… web.1 host1"))
        #expect(!Page.matches("ab12 web.12 host1", "… web.1 host1"))
        #expect(!Page.matches("hello again", "hello"))
    }

    @Test func `commands outside a console block are found, and drawings are not`() throws {
        let text = "Run:\n\n    conclave ps\n\n```sh\nls\n```\n\n    idle ──▶ busy\n"
        #expect(try page(text).looseCommands == ["conclave ps", "ls"])
    }

    @Test(arguments: ["conclave ps", "Tools/nonesuch", "Tools/bench nonesuch", "Tools/torture --nonesuch"])
    func `an unlisted command, a missing script and an unknown option are caught`(line: String) throws {
        #expect(try UnrunCommands.problems(of: line).count == 1)
    }

    @Test func `a link to a missing file, heading or reference is caught`() throws {
        let text = """
            # A node's name
            [a](#a-nodes-name) [b](#gone) [c](../README.md#limits) [d](../README.md#gone) [e](gone) [f][gone] [g][kept]

            [kept]: ../Package.swift
            """
        let dead = try Markdown("Tests/README.md", text: text).deadLinks()
        #expect(dead == ["#gone", "../README.md#gone", "gone", "[gone]"])
    }
}
