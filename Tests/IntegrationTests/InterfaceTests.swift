import Foundation
import TestSupport
import TestTraits
import Testing

/// This version keeps what the previous release's user docs show, except where a break is recorded with its upgrade step.
@Suite(.ownProcess) struct InterfaceTests {
    private func text(of path: String) throws -> String {
        try String(contentsOf: Repository.root.appending(path: path), encoding: .utf8)
    }

    @Test(.enabled(if: isRoot, "daemons need root"))
    func `nothing that the previous release documented is dropped or changed without an upgrade step`() throws {
        let ran = try run(Repository.root.appending(path: "Tools/interface").path, [productsFolder.path])
        try #require(ran.code == 0, "\(ran.errors)")
        let recorded = InterfaceRecord(try text(of: "Tests/Interface/interface.txt"))
        try #require(!recorded.lines.isEmpty)
        let broken = recorded.broken(by: InterfaceRecord(ran.output))
        let breaks = DeliberateBreaks(try text(of: "Tests/Interface/breaks.txt"))
        let objections = breaks.objections(broken: broken, upgrading: try text(of: "Sources/Manual/Upgrading.md"))
        #expect(objections.count == 0, "see Tests/Interface/breaks.txt:\n\(objections.joined(separator: "\n"))")
    }

    @Test(arguments: [
        ("# A comment.\n\nstep: Stop using old.\ncommand old\n", [String]()),
        ("", ["this build lacks, and no entry has: command old"]),
        ("command old\n", ["no step comes before: command old"]),
        ("step:\ncommand old\n", ["Upgrading.md lacks the step: "]),
        ("step: Use new.\ncommand old\n", ["Upgrading.md lacks the step: Use new."]),
        ("step: Stop using old.\ncommand old\ncommand kept\n", ["stale, since it is not broken: command kept"]),
        ("step: Stop using old.\ncommand old\nstep: Then\n", ["stale, since it has no line: Then"]),
    ])
    func `a break needs an entry, whose step is in the manual and whose lines are broken`(
        entries: String, objections: [String]
    ) {
        let upgrading = "1. **Stop using\n    old.** Then upgrade.\n"
        #expect(DeliberateBreaks(entries).objections(broken: ["command old"], upgrading: upgrading) == objections)
    }

    @Test(arguments: [
        ("command conclave secret usage", "command conclave secret use"),
        ("alias conclave secret ls: conclave secret list", ""),
        ("flag conclave secret ls --quiet: is also -q", "flag conclave secret ls --quiet: is also -Q"),
        ("flag conclave secret update --wait: takes no value", "flag conclave secret update --wait: takes a value"),
        ("exit conclave, a damaged backup: 9", "exit conclave, a damaged backup: 90"),
        ("exit conclave, a service update is paused: 1", "exit conclave, a service update is paused: 10"),
        ("json secret ls: .CurrentVersion number", "json secret ls: .CurrentVersion string"),
        ("problem node-down: warning", ""),
        ("table stack ls: NAME | SERVICES", "table stack ls: NAME | AGE | SERVICES"),
        ("table stack ls: NAME | SERVICES", "table stack ls: SERVICES | NAME"),
        ("table stack ls: NAME | SERVICES", "table stack ls: NAME | SERVICES UP"),
        ("table stack ls: NAME | SERVICES", "table stack ls: NAME"),
        ("metric conclave_node_ready: gauge {id,node}", "metric conclave_node_ready: gauge {id,name}"),
        ("metric conclave_requests_total: counter {}", "metric conclave_requests_total: gauge {}"),
        ("route GET /healthz: 200 text/plain", "route GET /healthz: 404 text/plain"),
        ("name Model.Failure.why: var why: String", "name Model.Failure.why: var why: String?"),
    ])
    func `a dropped or changed line is found`(recorded: String, changed: String) {
        let kept = "command conclave ps\ntable ps: ID | NAME\n"
        #expect(InterfaceRecord(kept + recorded).broken(by: InterfaceRecord(kept + changed)) == [recorded])
    }

    @Test func `new lines and new last columns break nothing`() {
        let later = InterfaceRecord("command conclave new\ncommand conclave ps\ntable ps: ID | NAME | AGE\n")
        #expect(InterfaceRecord("command conclave ps\ntable ps: ID | NAME\n").broken(by: later).isEmpty)
    }
}

/// The entries of `Tests/Interface/breaks.txt`, whose comment describes their form.
private struct DeliberateBreaks {
    private struct Entry {
        /// `nil`: the lines come before the first step.
        var step: String?
        var lines: [String] = []
    }

    private var entries = [Entry()]

    init(_ text: String) {
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            if line.hasPrefix("step:") {
                entries.append(Entry(step: Self.unwrapped(line.dropFirst("step:".count))))
            } else {
                entries[entries.count - 1].lines.append(String(line))
            }
        }
    }

    /// Says where the entries disagree with the lines that a build has broken, or with the text of `Upgrading.md`.
    func objections(broken: [String], upgrading: String) -> [String] {
        let page = Self.unwrapped(upgrading[...])
        let listed = entries.flatMap(\.lines)
        var found = broken.filter { !listed.contains($0) }.map { "this build lacks, and no entry has: \($0)" }
        found += listed.filter { !broken.contains($0) }.map { "stale, since it is not broken: \($0)" }
        for entry in entries {
            guard let step = entry.step else {
                found += entry.lines.map { "no step comes before: \($0)" }
                continue
            }
            if step.isEmpty || !page.contains(step) { found.append("Upgrading.md lacks the step: \(step)") }
            if entry.lines.isEmpty { found.append("stale, since it has no line: \(step)") }
        }
        return found
    }

    /// A page may wrap a step anywhere.
    private static func unwrapped(_ text: Substring) -> String {
        text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
}
