/// Our few rules in iptables, where engines and host firewalls drop what they don't know. They let through what our own
/// table has marked, and must come first: Docker puts its rules before all others whenever it makes a network.
struct EngineFirewall {
    /// The lines of `iptables -S`; `nil`: the host has no iptables.
    private let lines: [Substring]?

    private static let label = "-m comment --comment conclave"

    init(_ listing: String?) { lines = listing?.split(separator: "\n") }

    private func wanted(in chain: String) -> [String] {
        func rule(_ mark: UInt32, _ target: String) -> String {
            "-A \(chain) -m mark --mark \(Mark.text(mark))/\(Mark.text(mark)) \(Self.label) -j \(target)"
        }
        let hasUserChain = lines?.contains("-N DOCKER-USER") == true
        return switch chain {
        case "FORWARD": (hasUserChain ? [rule(Mark.foreign, "DOCKER-USER")] : []) + [rule(Mark.accepted, "ACCEPT")]
        case "OUTPUT": hasUserChain ? [rule(Mark.relayed, "DOCKER-USER")] : []
        default: [rule(Mark.accepted, "ACCEPT")]
        }
    }

    /// One transaction, so that no packet finds the chain without the rules.
    func steps(isWanted: Bool) -> [HostStep] {
        guard let lines else { return [] }
        var changes: [String] = []
        for chain in ["FORWARD", "INPUT", "OUTPUT"] {
            let all = lines.filter { $0.hasPrefix("-A \(chain) ") }.map { String($0) }
            let (ours, wanted) = (all.filter { $0.contains(" \(Self.label) -j ") }, isWanted ? wanted(in: chain) : [])
            guard ours != wanted || !all.starts(with: wanted) else { continue }
            changes += ours.map { "-D" + $0.dropFirst(2) } + wanted.reversed().map { "-I" + $0.dropFirst(2) }
        }
        guard !changes.isEmpty else { return [] }
        let command = HostCommand(
            ["iptables-restore", "--wait", "5", "--noflush"], input: ["*filter"] + changes + ["COMMIT"])
        return [.run(command, subject: "the rules in iptables")]
    }
}
