import Meanings
import Model

/// Our few rules in iptables, where engines and host firewalls drop what they don't know. They let through what our own
/// table has marked, and must come first: Docker puts its rules before all others whenever it makes a network.
struct EngineFirewall {
    /// The lines of `iptables-save` by their table; `nil`: the host has no iptables that can read its rules.
    private let tables: [Substring: [Substring]]?

    private static let label = "-m comment --comment conclave"

    init(_ listing: String?) {
        var tables: [Substring: [Substring]] = [:]
        var table: Substring = ""
        for line in listing?.split(separator: "\n") ?? [] {
            if line.hasPrefix("*") { table = line.dropFirst() } else { tables[table, default: []].append(line) }
        }
        self.tables = listing?.contains("`filter' is incompatible") == false ? tables : nil
    }

    /// One transaction for each table, so that no packet finds a chain without the rules.
    ///
    /// - Parameter plan: `nil`: our rules are removed.
    func actions(for plan: NetworkPlan?) -> [HostAction] {
        guard tables != nil else { return [] }
        let changes = [("filter", filterChanges(isWanted: plan != nil)), ("raw", rawChanges(plan))]
        let input = changes.filter { !$1.isEmpty }.flatMap { ["*\($0)"] + $1 + ["COMMIT"] }
        guard !input.isEmpty else { return [] }
        let command = HostCommand(["iptables-restore", "--wait", "5", "--noflush"], input: input)
        return [.run(command, subject: "the rules in iptables")]
    }

    private func rules(of chain: String, in table: Substring) -> [String] {
        (tables?[table] ?? []).filter { $0.hasPrefix("-A \(chain) ") }.map { String($0) }
    }

    private static func isOurs(_ rule: String) -> Bool { rule.contains(" \(label) -j ") }

    private func wanted(in chain: String) -> [String] {
        func rule(_ mark: UInt32, _ target: String) -> String {
            "-A \(chain) -m mark --mark \(Mark.text(mark))/\(Mark.text(mark)) \(Self.label) -j \(target)"
        }
        let hasUserChain = tables?["filter"]?.contains { $0.hasPrefix(":DOCKER-USER ") } == true
        return switch chain {
        case "FORWARD": (hasUserChain ? [rule(Mark.foreign, "DOCKER-USER")] : []) + [rule(Mark.accepted, "ACCEPT")]
        case "OUTPUT": hasUserChain ? [rule(Mark.relayed, "DOCKER-USER")] : []
        default: [rule(Mark.accepted, "ACCEPT")]
        }
    }

    private func filterChanges(isWanted: Bool) -> [String] {
        ["FORWARD", "INPUT", "OUTPUT"].flatMap { chain -> [String] in
            let all = rules(of: chain, in: "filter")
            let ours = all.filter(Self.isOurs)
            let wanted = isWanted ? wanted(in: chain) : []
            guard ours != wanted || !all.starts(with: wanted) else { return [] }
            return ours.map { "-D" + $0.dropFirst(2) } + wanted.reversed().map { "-I" + $0.dropFirst(2) }
        }
    }

    /// From version 28 on, Docker drops what comes to a container by another link than its bridge, if an earlier Docker
    /// has made that bridge. Our rules stand right before the first such drop, so an operator's rules above it still apply.
    private func rawChanges(_ plan: NetworkPlan?) -> [String] {
        let all = rules(of: "PREROUTING", in: "raw")
        let ours = all.filter(Self.isOurs)
        let others = all.filter { !Self.isOurs($0) }
        var wanted = [String]()
        var first = others.count
        for network in plan?.attached ?? [] {
            guard let bridge = network.bridge,
                let index = others.firstIndex(where: { $0.hasSuffix("/32 ! -i \(bridge) -j DROP") })
            else { continue }
            first = min(first, index)
            wanted += HostNames.linkPrefixes.map {
                "-A PREROUTING -d \(network.subnet) -i \($0)+ \(Self.label) -j ACCEPT"
            }
        }
        guard ours != wanted || all.prefix(first + ours.count).count(where: Self.isOurs) != ours.count else {
            return []
        }
        return ours.map { "-D" + $0.dropFirst(2) }
            + wanted.reversed().map { "-I PREROUTING \(first + 1)" + $0.dropFirst("-A PREROUTING".count) }
    }
}
