import CommandLine
import Testing
import Text

@testable import conclave

@Suite struct WaitingCommandsTests {
    @Test func `every command that can wait for a rollout or for tasks has --no-output`() {
        func all(below verb: Verb) -> [Verb] { [verb] + verb.commands.flatMap(all) }
        let waiting = all(below: Tree.program).filter { verb in
            verb.flags.contains { $0.name == "wait" || $0.help == Flags.detach.help }
        }
        #expect(waiting.count > 15)
        #expect(waiting.filter { !$0.flags.contains { $0.name == "no-output" } }.map(\.summary) == [])
    }

    @Test func `the wrapper's plan tells options from arguments`() {
        let proxy = WrapperRequests.plan(for: [
            "--timeout", "1m", "proxy", "--listen=/a", "--", "docker", "--listen", "b",
        ])
        #expect(proxy["Words"] == ["--timeout", "1m", "proxy", "--listen=/a"] && proxy["Listen"] == "/a")
        #expect(proxy["Program"] == ["docker", "--listen", "b"] && proxy["Serves"] == true)
        #expect(
            WrapperRequests.plan(for: ["secret", "create", "key", "/etc/key", "--note", "x"])["Files"] == ["/etc/key"])
        #expect(WrapperRequests.plan(for: ["--help"]) == ["Words": ["--help"]])
    }
}
