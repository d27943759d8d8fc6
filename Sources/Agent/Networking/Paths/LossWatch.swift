import Meanings
import Model

/// Decides when a path loses so many packets that it is a problem, although it is not broken.
///
/// The usual probes are too few to give a rate. So a peer that has lost one gets more of them, until it loses none for a
/// minute. Times are in seconds of a clock that never goes back.
struct LossWatch: Sendable {
    private struct Path: Sendable {
        var peer: NetworkPlan.Peer
        let since: UInt64
        var turns: [(at: UInt64, sent: Int, lost: Int)] = []
        /// The rate at which it became a problem; `nil`: it is none.
        var percent: Int?
    }

    static let sampleSize: UInt16 = 30
    private static let mostMeasured = 4
    private static let opening = (percent: 10, seconds: UInt64(60))
    private static let ending = (percent: 2, seconds: UInt64(300))

    /// By the peer's number.
    private var paths: [UInt32: Path] = [:]

    /// The peers that get further probes: those that have waited longest.
    var suspects: [UInt32] {
        paths.sorted { ($0.value.turns.last?.at ?? 0, $0.key) < ($1.value.turns.last?.at ?? 0, $1.key) }
            .prefix(Self.mostMeasured).map(\.key)
    }

    /// Forgets the peers that are not needed any more, or have long been silent.
    mutating func keepOnly(_ numbers: Set<UInt32>, at now: UInt64) {
        paths = paths.filter { numbers.contains($0.key) && now < ($0.value.turns.last?.at ?? 0) + Self.ending.seconds }
    }

    mutating func noteTurn(to peer: NetworkPlan.Peer, sent: Int, lost: Int, at now: UInt64) {
        guard var path = paths[peer.number] ?? (lost > 0 ? Path(peer: peer, since: now) : nil) else { return }
        path.peer = peer
        path.turns = path.turns.filter { now < $0.at + Self.ending.seconds } + [(now, sent, lost)]
        let turns = path.percent == nil ? path.turns.filter { now < $0.at + Self.opening.seconds } : path.turns
        let (allSent, allLost) = turns.reduce((0, 0)) { ($0.0 + $1.sent, $0.1 + $1.lost) }
        let isOver = path.percent == nil ? allLost == 0 : 100 * allLost < Self.ending.percent * allSent
        // A peer that reboots loses a whole turn, and nothing in the others.
        if path.percent == nil, now >= path.since + Self.opening.seconds,
            100 * allLost > Self.opening.percent * allSent,
            2 * turns.count(where: { $0.lost > 0 }) > turns.count
        {
            path.percent = 100 * allLost / allSent
            path.turns = turns
        }
        paths[peer.number] = isOver ? nil : path
    }

    /// One fault for all peers: if there are several, this node's own link is the likely cause.
    var faults: [Fault] {
        let lossy = paths.values.filter { $0.percent != nil }.sorted { $0.peer.number < $1.peer.number }
        guard let first = lossy.first, let percent = lossy.compactMap(\.percent).max() else { return [] }
        let names = lossy.prefix(3).map { $0.peer.name.isEmpty ? $0.peer.endpoint : $0.peer.name.prefix(bytes: 40) }
        let more = lossy.count > 3 ? " and \(lossy.count - 3) more" : ""
        let address = first.peer.endpoint[..<(first.peer.endpoint.lastIndex(of: ":") ?? first.peer.endpoint.endIndex)]
        return [
            Fault(
                .packetLoss,
                text: "about \(percent) % of its probes to \(names.joined(separator: ", "))\(more) got no answer",
                subject: lossy.count == 1 ? "\(first.peer.nodeID)" : "",
                advice:
                    "repair the link that loses packets; these help to find it: ip -s link; mtr -r \(address.filter { !"[]".contains($0) })"
            )
        ]
    }
}
