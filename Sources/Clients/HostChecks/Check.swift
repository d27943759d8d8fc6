import Text

/// The result of one check of a host.
package struct Check: Equatable, Sendable {
    package enum Verdict: String, Sendable {
        case ok, warning, failed
    }

    /// One word, such as `kernel`.
    package let name: String
    /// The finding, short enough for a table.
    package let result: String
    package let verdict: Verdict
    /// Unless all is well: what is wrong, and what to do.
    package let advice: String

    package init(_ name: String, _ result: String, _ verdict: Verdict = .ok, _ advice: String = "") {
        self.name = name
        self.result = result.printable
        self.verdict = verdict
        self.advice = advice.printable
    }
}

/// Checks whether a host can be a node.
package struct Checks {
    package let facts: HostFacts
    package var isManager = true
    /// Whether the package is yet to come, and to bring bubblewrap and the programs for networks with it.
    package var awaitsPackage = false
    /// Whether the program that listens on the cluster's port, if any, is `conclaved`.
    package var hasDaemon = false
    /// The nanoseconds by which the clock is at least ahead of those of the other hosts; `nil`: there are none.
    package var clockOffset: Int64?
    /// The managers that this host has dialled, and what `HostFacts.dialScript` said of each.
    package var dials: [(address: String, outcome: String)] = []
    /// The ways that UDP datagrams were sent, such as `from m2`, and what became of them: `open`, `silent`, or why they
    /// failed.
    package var datagrams: [(way: String, outcome: String)] = []

    /// A manager's log begins with three segments, and the package takes as much again.
    private static let leastBytes: Int64 = 200 << 20
    private static let comfortableBytes: Int64 = 2 << 30

    package init(_ facts: HostFacts) { self.facts = facts }

    package var all: [Check] {
        [
            kernel, noswap, bubblewrap, clock, ports, sync, space, swap, engines, networking, wireGuard, vxlan, udp,
            tools,
        ]
    }

    /// The first numbers with dots between them; empty: there are none.
    package static func version(in line: String) -> Substring {
        line.split { !$0.isNumber && $0 != "." }.first { $0.contains(".") } ?? ""
    }

    package static func isVersion(_ version: Substring, below least: [Int]) -> Bool {
        version.split(separator: ".").compactMap { Int($0) }.lexicographicallyPrecedes(least)
    }

    private var kernel: Check {
        let numbers = Self.version(in: facts["kernel"])
        return Self.isVersion(numbers, below: [5, 12])
            ? Check("kernel", String(numbers), .failed, "sandboxes need Linux 5.12 or later; install a newer kernel")
            : Check("kernel", String(numbers))
    }

    private var noswap: Check {
        guard facts["memory"].isEmpty else { return Check("noswap", facts["memory"]) }
        let why = facts["unmountable"].isEmpty ? "" : " (\(facts["unmountable"]))"
        return Check(
            "noswap", "none", .failed,
            "no file system in memory can be mounted for secrets\(why); a container needs the capability CAP_SYS_ADMIN")
    }

    private var bubblewrap: Check {
        switch facts["bubblewrap"] {
        case "works": Check("bubblewrap", "works")
        case "" where awaitsPackage: Check("bubblewrap", "to come")
        case "": Check("bubblewrap", "missing", .warning, "host programs can't run; install the package bubblewrap")
        case let why: Check("bubblewrap", "broken", .warning, "host programs can't run: \(why)")
        }
    }

    private var clock: Check {
        guard let clockOffset else {
            guard facts["synchronised"] != "yes" else { return Check("clock", "synchronised") }
            return Check("clock", "not synchronised", .warning, "certificates depend on the clock; run NTP")
        }
        let seconds = clockOffset / 1_000_000_000
        let shown = seconds == 0 ? "agrees" : (seconds > 0 ? "+" : "") + "\(seconds)s"
        guard abs(seconds) >= 2 else { return Check("clock", shown) }
        let way = seconds > 0 ? "ahead of" : "behind"
        return Check(
            "clock", shown, abs(seconds) >= 60 ? .failed : .warning,
            "the clock is \(abs(seconds)) s \(way) those of the other hosts; set it, and run NTP")
    }

    private var ports: Check {
        if facts.number("listening") ?? 0 > 0, !hasDaemon {
            return Check("ports", "in use", .failed, "another program listens on the cluster's port; stop that program")
        }
        let closed = dials.filter { $0.outcome != "open" }.map {
            "\($0.address) (\($0.outcome.isEmpty ? "no answer" : $0.outcome))"
        }
        guard !closed.isEmpty else { return Check("ports", !dials.isEmpty ? "open" : hasDaemon ? "listening" : "free") }
        return Check(
            "ports", "closed", .failed,
            "this host can't reach \(closed.joined(separator: ", ")); open that port in the firewalls, unless its daemon is stopped"
        )
    }

    private var sync: Check {
        guard let nanoseconds = facts.number("sync") else {
            return Check(
                "sync", "fails", .failed, "the disk of the state directory can't be written: \(facts["unwritable"])")
        }
        let milliseconds = nanoseconds / 1_000_000
        let shown = "\(milliseconds).\(nanoseconds / 100_000 % 10)ms"
        guard isManager, milliseconds >= 50 else { return Check("sync", shown) }
        return Check(
            "sync", shown, .warning,
            "each change waits for this disk, and an election for ten of its writes; use a faster one")
    }

    private var space: Check {
        let free = facts.number("free") ?? 0
        let shown = Quantities.bytes(free)
        if free < Self.leastBytes {
            return Check(
                "space", shown, .failed,
                "the disk of the state directory is full; free at least \(Quantities.bytes(Self.leastBytes))")
        }
        guard isManager, free < Self.comfortableBytes else { return Check("space", shown) }
        return Check("space", shown, .warning, "a manager's log and snapshots may grow beyond that; free some space")
    }

    private var swap: Check {
        guard let kibibytes = facts.number("swap"), (1..<1 << 50).contains(kibibytes) else {
            return Check("swap", "off")
        }
        return Check(
            "swap", Quantities.bytes(kibibytes * 1024), .warning,
            "a program's own copy of a secret may be swapped out; turn swap off, or encrypt it")
    }

    private var engines: Check {
        let found = facts["engines"].split(separator: " ")
        guard facts["engine-failure"].isEmpty else {
            return Check("engines", "broken", .warning, "containers can't run: \(facts["engine-failure"])")
        }
        guard !found.contains("podman") || facts["podman-names"] != "missing" else {
            return Check(
                "engines", found.joined(separator: ","), .warning,
                "services in a local network won't find each other by name on Podman; install aardvark-dns")
        }
        return Check("engines", found.isEmpty ? "none" : found.joined(separator: ","))
    }
}
