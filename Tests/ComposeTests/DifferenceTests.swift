import Model
import Testing

@testable import Compose

struct DifferenceTests {
    private func difference(from old: String, to new: String) -> SpecDifference {
        let rest = "secrets: {key: {file: key}}"
        let after = ReadStack(service: new, rest, variables: ["PW": "hunter2", "SIZE": "7m"])
        return SpecDifference(from: ReadStack(service: old, rest).service, to: after.service, in: after.definition)
    }

    @Test func `each changed field has a line, which says whether it restarts`() {
        let lines = difference(
            from: "user: ann, ports: ['80:80', '81:81'], environment: [A=1, B=1]",
            to: "user: bob, ports: ['80:80', '82:81'], environment: [A=2, C=1], container_name: site, scale: 2"
        ).lines
        #expect(
            lines == [
                "environment.A: changed", "environment.B: removed", "environment.C: added",
                "ports: 81:81/tcp → 82:81/tcp", "user: now bob", "container_name: added site (no restart)",
                "deploy.replicas: 1 → 2 (no restart)",
            ])
    }

    @Test(arguments: [
        "command: run $PW", "user: $PW", "volumes: ['/$PW:/d']", "extra_hosts: ['$PW:10.0.0.1']", "cap_add: [$PW]",
        "sysctls: {net.a: $PW}", "environment: {A: $PW}", "deploy: {placement: {constraints: [node.id==$PW]}}",
        "networks: {default: {aliases: [$PW]}}", "container_name: $PW", "healthcheck: {test: $PW}", "labels: [a=$PW]",
    ])
    func `a variable is named, and its value is never shown`(keys: String) {
        let lines = difference(from: "", to: keys).lines
        #expect(lines.count == 1 && !lines[0].lowercased().contains("hunter2"), "\(lines)")
    }

    @Test func `a value is hidden in whatever form the spec has it`() {
        #expect(
            difference(from: "", to: "mem_limit: $SIZE").lines == [
                "deploy.resources.limits.memory: added; it uses SIZE"
            ])
    }

    @Test(arguments: [
        ("healthcheck: {test: a}", "", "the health check"),
        ("healthcheck: {test: a}", "healthcheck: {disable: true}", "the health check"),
        ("x-conclave-schedule: '@daily'", "", "the schedule"),
        ("secrets: [key], x-verify: a", "secrets: [key]", "the verification of shop_key"),
    ])
    func `a safeguard that is taken away is named`(old: String, new: String, what: String) {
        #expect(difference(from: old, to: new).removedSafeguards == [what])
        #expect(difference(from: new, to: old).removedSafeguards == [])
    }
}
