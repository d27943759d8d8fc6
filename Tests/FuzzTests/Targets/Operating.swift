import Audit
import Bytes
import Compose
import HostChecks
import Model
import Provisioning
import Wire

@testable import CommandLine

extension FuzzTarget {
    /// A daemon's configuration file. No value holds a line's end.
    static let settings = FuzzTarget(
        name: "settings", variants: 15,
        seeds: { [Bytes(utf8: "# a\nname = \"x y\" # b\r\npeer=a\npeer = b\nkeep = 7\n")] },
        run: { (input) throws(Broken) in
            let flags: [Flag] = [.text("name", nil, "", ""), .list("peer", nil, "", ""), .number("keep", nil, "")]
            let read = try? unsafe Settings(program: "p", path: "", flags: flags).read(
                String(decoding: input, as: UTF8.self), path: "f")
            try Broken.unless(
                read?.values.joined().contains { $0.value.contains("\n") } != true, "a value has two lines")
        })

    /// A hosts file and, after a byte that no text contains, what every host answers. No name or address that is
    /// accepted needs quotes in a shell.
    static let hosts = FuzzTarget(
        name: "hosts", variants: 5,
        seeds: {
            let file = "package: conclave_1_amd64.deb\nmanagers: {m1: a, m2: {address: b, ssh: u@b}}\nworkers: {w: c}\n"
            let facts =
                "begun=1\nended=9\nfree=7\nsync=9\nswap=1\npackage=installed 1\nrows=i Ready Drain m1,\nstatus={\"Cluster\":\"c\"}"
            return [Bytes(Array(file.utf8) + [0xff] + Array(facts.utf8))]
        },
        run: { (input) throws(Broken) in
            let parts = unsafe [UInt8](input).split(separator: 0xff, maxSplits: 1, omittingEmptySubsequences: false)
            guard let file = try? HostsFile(StackReader.File(name: "f", text: Array(parts[0])), folder: "/") else {
                return
            }
            try Broken.unless(
                !file.hosts.contains { ($0.name + $0.address).contains(where: " \n'\"$;&|`()<>*\\".contains) },
                "a host needs quotes")
            let facts = HostFacts(String(decoding: parts[parts.count - 1], as: UTF8.self))
            let surveys = Dictionary(
                uniqueKeysWithValues: file.hosts.map {
                    ($0, Preflight.Survey(facts, asked: 1 << 60, answered: 1 << 60))
                })
            _ = Preflight(file, surveys: surveys, refusals: [:]).report(width: 80)
            let plan = Plan(file, surveys.mapValues { HostState($0.facts) })
            for goal in [Plan.Goal.up, .upgrade(isForced: false), .remove("m1", isForced: true)] {
                _ = plan.nextAction(to: goal)
            }
        })

    /// An exported audit trail. A line that is accepted is exactly its record's export.
    static let audit = FuzzTarget(
        name: "audit", variants: 5,
        seeds: {
            [
                Bytes(
                    utf8: [1, 3, UInt64(Int64.max)].map { number in AuditRecord { $0.sequence = number }.exported }
                        .joined(separator: "\n"))
            ]
        },
        run: { (input) throws(Broken) in
            var check = AuditCheck()
            for line in unsafe String(decoding: input, as: UTF8.self).split(separator: "\n").map(String.init) {
                check.readLine(line)
                try Broken.unless(
                    AuditRecord(exported: line)?.exported ?? line == line, "a line is read as another record")
            }
            check.compare(with: AuditRecord { $0.sequence = 2 })
            check.conclude(AuditHead())
        })
}
