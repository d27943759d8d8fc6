import Model
import Node
import Raft

// MARK: - A manager that is away while all others are replaced

extension ClusterSimulation {
    /// Keeps one of five managers powered off while the others are replaced, one by one, by new managers at other
    /// addresses.
    ///
    /// The absent manager then knows none of the current members, and must still catch up.
    package func replaceOthers() throws(Failure) {
        thinking = 1_000_000
        try startCluster("--absence --seed \(seed)")
        let absent = world.pick(managers)
        noteInStory("\(absent.host.name) is away")
        absent.losePower()
        let one = operators[0]
        one.isEnding = true
        for node in managers where node !== absent {
            try advance(for: 60, until: { one.replace(node) }, else: { "\(node.host.name) is not a manager" })
            try advance(for: 120, until: { one.isIdle }, else: { "\(node.host.name) is not replaced" })
        }
        noteInStory("\(absent.host.name) returns")
        boot(absent)
        try advance(
            for: 30, until: { (absent.daemon?.consensus?.leader ?? MemberID.none) != MemberID.none },
            else: { "\(absent.host.name) does not find the new managers" })
        try settle()
    }
}
