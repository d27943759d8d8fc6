import Meanings
import Model
import Text

/// Decides which paths a node tries by itself, and when one of them counts as broken.
///
/// A turn has at most `CheckPaths.mostPeers` peers: those that fail, and then the next of the others. So its cost does not
/// grow with the cluster.
package struct PathWatch: Sendable {
    private struct Failing: Sendable {
        /// In seconds of a clock that never goes back.
        var since: UInt64
        var received: UInt64?
        /// As of the last turn that has looked for causes.
        var breaks: [PathBreak] = []

        func isBroken(at now: UInt64) -> Bool { now >= since + PathWatch.patienceSeconds }
    }

    /// By the peer's number; 0: the host's own legs.
    private var failing: [UInt32: Failing] = [:]
    private var losses = LossWatch()
    /// The number of the last peer that had its turn.
    private var cursor: UInt32 = 0
    private var lastTurn: UInt64?
    private var lastSearch: UInt64?

    private static let pauseSeconds: UInt64 = 9
    /// WireGuard takes 15 s to notice that a peer has lost its session, and tries a handshake every 5 s.
    private static let patienceSeconds: UInt64 = 20
    /// The search for causes takes some seconds, and costs more than the probes, so it is rarer for old faults.
    private static let searchSeconds: UInt64 = 12

    package init() {}

    /// The next survey; `nil`: none is due.
    package mutating func beginTurn(_ plan: NetworkPlan, _ host: ObservedHost, at now: UInt64) -> PathSurvey? {
        let needed = plan.peers.filter(\.isNeeded)
        let numbers = Set(needed.map(\.number) + (plan.isNeeded ? [0] : []))
        failing = failing.filter { numbers.contains($0.key) }
        losses.keepOnly(numbers, at: now)
        guard plan.isNeeded, lastTurn.map({ now >= $0 + (failing.isEmpty ? Self.pauseSeconds : 4) }) ?? true else {
            return nil
        }
        lastTurn = now
        let measured = losses.suspects
        let failed = needed.filter { failing[$0.number] != nil || measured.contains($0.number) }.prefix(
            CheckPaths.mostPeers * 7 / 8)
        let others = needed.filter { peer in !failed.contains { $0.number == peer.number } }
        let next = (others.filter { $0.number > cursor } + others.filter { $0.number <= cursor })
            .prefix(CheckPaths.mostPeers - failed.count)
        cursor = next.last?.number ?? cursor
        var survey = PathSurvey(
            plan, host, peers: (failed + next).sorted { $0.number < $1.number }, triesPorts: plan.sharesPorts)
        for peer in survey.peers { survey.receivedBefore[Base64.text(peer.publicKey)] = failing[peer.number]?.received }
        for peer in measured { survey.addSamples(LossWatch.sampleSize, to: peer) }
        return survey
    }

    /// Whether the turn that begins now is to look for the causes of what fails.
    package func searchesCauses(at now: UInt64) -> Bool {
        guard let first = failing.values.map(\.since).min(), now >= first + Self.searchSeconds else { return false }
        let isOld = failing.values.allSatisfy { now >= $0.since + 10 * Self.searchSeconds }
        return lastSearch.map { now >= $0 + (isOld ? 3 : 1) * Self.searchSeconds } ?? true
    }

    package mutating func finishTurn(_ survey: PathSurvey, hasSearched: Bool, at now: UInt64) {
        let breaks = Dictionary(grouping: survey.breaks, by: \.number)
        let keys = Dictionary(survey.peers.map { ($0.number, Base64.text($0.publicKey)) }) { first, _ in first }
        if hasSearched { lastSearch = now }
        // What a broken path loses says nothing about its link, also in the turn in which it is repaired.
        for peer in survey.peers where failing[peer.number]?.isBroken(at: now) != true {
            if let (sent, lost) = survey.loss(to: peer.number) {
                losses.noteTurn(to: peer, sent: sent, lost: lost, at: now)
            }
        }
        for number in [0] + survey.peers.map(\.number) {
            guard let found = breaks[number] else {
                failing[number] = nil
                continue
            }
            var state = failing[number] ?? Failing(since: now)
            state.received = keys[number].flatMap { survey.receivedBefore[$0] }
            if hasSearched { state.breaks = found }
            // The host's own legs are independent. A peer's path stays broken, for its last known cause.
            state.breaks.removeAll { known in known.peer == nil && !found.contains { $0.leg == known.leg } }
            failing[number] = state
        }
    }

    package func faults(at now: UInt64) -> [Fault] {
        let broken = failing.sorted { $0.key < $1.key }.map(\.value).filter { $0.isBroken(at: now) }
        return PathBreak.faults(of: broken.flatMap(\.breaks)) + losses.faults
    }
}
