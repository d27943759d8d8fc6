import Compose
import HostChecks
import Text

/// The checks of all hosts before anything is changed.
package struct Preflight {
    package typealias Host = HostsFile.Host

    /// One host's facts, and when it was asked and had answered, in nanoseconds since 1970 on this machine.
    package struct Survey {
        package var facts: HostFacts
        package var asked: Int64
        package var answered: Int64
        /// The output of `HostFacts.dialScript` for the managers.
        package var dials = HostFacts("")
        /// The output of `HostFacts.listenScript`.
        package var arrivals = HostFacts("")

        package init(_ facts: HostFacts, asked: Int64, answered: Int64) {
            self.facts = facts
            self.asked = asked
            self.answered = answered
        }

        /// The host's clock is ahead of this machine's by an amount within these bounds.
        fileprivate var clockOffsets: (lower: Int64, upper: Int64) {
            (min(facts.number("ended") ?? 0, 1 << 62) - answered, min(facts.number("begun") ?? 0, 1 << 62) - asked)
        }
    }

    package static let port: UInt16 = 7377

    private let file: HostsFile
    private let surveys: [Host: Survey]
    /// Why each of the other hosts gave no survey.
    private let refusals: [Host: String]
    private let plan: Plan

    package init(_ file: HostsFile, surveys: [Host: Survey], refusals: [Host: String]) {
        self.file = file
        self.surveys = surveys
        self.refusals = refusals
        plan = Plan(file, surveys.mapValues { HostState($0.facts) })
    }

    package static func script(for host: Host) -> String {
        HostState.script + #"""
            say boot "$(cat /proc/sys/kernel/random/boot_id)"
            [ ! -x /usr/bin/conclaved ] || say settings "$(conclaved config check 2>&1 >/dev/null | head -n 1)"
            say architecture "$(dpkg --print-architecture 2>/dev/null)"
            say systemd "$([ -d /run/systemd/system ] && echo yes)"
            say foreign "$(command -v conclaved | grep -vxE '(/usr)?/bin/conclaved')"
            say owns "$(perl -MIO::Socket::INET -e 'print !!IO::Socket::INET->new(LocalAddr => shift, Proto => "udp")' \#(host.address))"

            """# + HostFacts.runnersScript + HostFacts.script(stateDirectory: "/var/lib/conclave", port: port)
    }

    /// The managers that a host must reach, as `host:port`.
    private static func targets(of host: Host, among hosts: [Host]) -> [String] {
        hosts.filter { $0.isManager && $0 != host }.map { "\($0.address):\(port)" }
    }

    /// The script with which `host` tries to reach `listeners`, on which `HostFacts.listenScript` runs meanwhile.
    package static func reachScript(of host: Host, to listeners: [Host]) -> String {
        HostFacts.sendScript(from: host.name, to: listeners.filter { $0 != host }.map(\.address), port: port) + "\n"
            + HostFacts.dialScript(targets(of: host, among: listeners))
    }

    /// Whether the work may begin.
    package var isPassed: Bool {
        file.hosts.allSatisfy { host in checks(of: host).allSatisfy { $0.verdict != .failed } }
    }

    /// A row for each host, in which `!` marks a failure and `?` a warning; then a line for each of those.
    /// - Parameter width: of the terminal; `nil`: each row and each advice is one line.
    package func report(width: Int?) -> String {
        let all = file.hosts.map { (host: $0, checks: checks(of: $0)) }
        let names = all.map(\.checks).max { $0.count < $1.count }?.map(\.name) ?? []
        var table = Table(["NAME"] + names.map { $0.uppercased() })
        var lines = [String]()
        for (host, checks) in all {
            let cells = checks.map { $0.result + ($0.verdict == .ok ? "" : $0.verdict == .failed ? " !" : " ?") }
            table.append([host.name] + cells + Array(repeating: "", count: names.count - cells.count))
            lines += checks.filter { $0.verdict != .ok }.map {
                "\($0.verdict == .failed ? "!" : "?") \(host.name): \($0.advice)"
            }
        }
        let fits = [Table.Fit.name] + names.map { _ in .ordinary }
        let advice = lines.flatMap { line in width.map { Wrap.lines(line, width: $0) } ?? [line] }
        return (width.map { table.text(fitting: $0, fits) } ?? table.text)
            + (advice.isEmpty ? "" : "\n" + advice.map { $0 + "\n" }.joined())
    }

    package func checks(of host: Host) -> [Check] {
        guard let survey = surveys[host] else {
            return [Check("host", "no ssh", .failed, "ssh \(host.destination) failed: \(refusals[host] ?? "")")]
        }
        let state = HostState(survey.facts)
        var checks = Checks(survey.facts)
        checks.isManager = host.isManager
        checks.awaitsPackage = state.package.isEmpty
        checks.hasDaemon = state.status != nil
        checks.clockOffset = clockOffset(survey)
        checks.dials = Self.targets(of: host, among: file.hosts.filter { surveys[$0] != nil }).map {
            ($0, survey.dials[$0])
        }
        if survey.arrivals["listened"] == "yes" {
            let heard = Set(survey.arrivals["heard"].split(separator: " "))
            checks.datagrams = file.hosts.filter { $0 != host && surveys[$0] != nil }.map {
                ("from \($0.name)", heard.contains($0.name[...]) ? "open" : "lost")
            }
        }
        let own = fault(of: host, survey.facts).map { Check("host", "wrong", .failed, "this host \($0)") }
        return [own ?? Check("host", state.release.isEmpty ? "new" : state.release)] + checks.all
    }

    /// Why the package can't be installed on a host, or the host is not the one that the file means.
    private func fault(of host: Host, _ facts: HostFacts) -> String? {
        let architecture = facts["architecture"]
        guard !architecture.isEmpty, facts["systemd"] == "yes" else {
            return "does not run Debian with systemd; install the tarball by hand"
        }
        guard file.packages.contains(where: { $0.architecture == architecture }) else {
            return "needs a package for \(architecture), which the hosts file does not name"
        }
        // An upgrade replaces the programs of 0.1.0, which had no package.
        guard facts["foreign"].isEmpty || Installation(facts).isUnpackaged else {
            return "has \(facts["foreign"]), which is not the package's; remove it and its unit first"
        }
        if let twin = file.hosts.first(where: { $0 != host && surveys[$0]?.facts["boot"] == facts["boot"] }) {
            return "is the same machine as \(twin.name); correct the hosts file"
        }
        guard facts["settings"].isEmpty else {
            return "has settings that would stop its daemon at the next start: \(facts["settings"])"
        }
        guard facts["owns"] == "1" else { return "does not have the address \(host.address); correct the hosts file" }
        return plan.strangers.first { $0.host == host }.map { "\($0.why); correct the hosts file" }
    }

    /// The distance from the median of all clocks, this machine's among them, less what the measurement leaves open.
    private func clockOffset(_ survey: Survey) -> Int64 {
        let middles = (surveys.values.map { $0.clockOffsets.lower / 2 + $0.clockOffsets.upper / 2 } + [0]).sorted()
        let median = [middles[(middles.count - 1) / 2], middles[middles.count / 2]].min { abs($0) < abs($1) } ?? 0
        return max(0, survey.clockOffsets.lower - median) + min(0, survey.clockOffsets.upper - median)
    }
}
