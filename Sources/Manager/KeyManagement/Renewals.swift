import Bytes
import Cryptography
import Identity
import ManagerState
import Meanings
import Model
import Store
import Wire

/// The leader's side of renewal: finds the rows whose certificates are due, and replaces them. `proto/README.md` §5.1.
///
///     current ──due──▶ asked ──Renew──▶ (probed, for a promotion) ──▶ proposed ──applied──▶ answered
///        ▲                                                                                     │
///        └───────────── previous credential ended ◀── proposed ◀── Renew without a key ◀───────┘
///
/// Renewal is also how a node learns of a new role, root or link key. The rows show all that is due, so a lost message
/// or a new leader only repeats an action (C1). Exists for one term.
package struct Renewals {
    package enum Event {
        /// Comes about ten times a second.
        case tick
        /// A row or the cluster has changed. Only a hint, which spares the wait for the next scan.
        case changed
        /// The node wants a session, and must renew first.
        case turnedAway(NodeID)
        /// - Parameter proven: the credential of the node's handshake, if it dialled.
        case asked(Renew, by: NodeID, proven: Credential?)
        /// The node has dialled with this certificate. It uses one only once it is stored, so that confirms it. Waiting
        /// for `Renew` would let a thief of the previous key keep it valid, by replacing the node's link again and again.
        case linked(NodeID, with: Serial)
        /// The answer to `probe`: why the address can't be reached; `nil`: it can.
        case probed(NodeID, error: String?)
        case concluded(NodeID, Failure?)
    }

    package enum Effect: Equatable {
        case ask(NodeID, RenewalDue)
        case probe(NodeID, SocketAddress)
        case propose(RenewNode)
        case answer(NodeID, Renewed)
        /// A node has a problem that it did not have before.
        case warn(NodeID, String)
        /// The other managers agree that this leader's clock is wrong.
        case handOver(String)
    }

    /// Nodes that are asked at once, so that a new root does not fill the log's queue.
    static let maxAsked = 64
    private static let scanPause = Duration.seconds(1)
    /// A scan that asks nobody is repeated only after this time for each node, if that is longer.
    private static let restPerNode = Duration.milliseconds(3)
    private static let askPause = Duration.seconds(2)
    /// The pause for a node that only has its clock or its disk to report.
    private static let problemPause = Duration.seconds(10)
    /// The managers report their clocks every second; this long a disagreement is not an outdated report.
    private static let outvotedLimit = Duration.seconds(3)

    /// Overdue certificates and wrong clocks, as of the last scan.
    package private(set) var problems: [NodeID: RenewalProblem] = [:]
    private var nextScan = Moment.zero
    /// The row with which the scan goes on at the next tick; `.none`: no scan is under way.
    private var cursor = NodeID.none
    /// The problems that the scan has found so far.
    private var found: [NodeID: RenewalProblem] = [:]
    /// When each node was last asked, and whether it has answered.
    private var asked: [NodeID: (at: Moment, isAnswered: Bool)] = [:]
    /// The commands that are being probed for or committed.
    private var underWay: [NodeID: RenewNode] = [:]
    /// Why a node's last renewal failed.
    private var failures: [NodeID: String] = [:]
    private var warnedAt: [NodeID: Moment] = [:]
    /// The nodes that were last asked while the two clocks differed. They are asked once more when the clocks agree,
    /// since they would go on comparing their own clock with a wrong one.
    private var skewed: Set<NodeID> = []
    private var outvotedSince: Moment?
    private var generator: SecureGenerator

    package init(generator: SecureGenerator) { self.generator = generator }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, keys: ManagerKeys, _ view: some ManagerView) -> [Effect] {
        guard let cluster = view.store.cluster, cluster.keyState != nil else { return [] }
        switch event {
        case .tick:
            if Self.outvotedClock(view) != nil { scanSoon(view) }
            return view.now >= nextScan || cursor != .none ? scanRows(cluster, view) : []
        case .changed:
            nextScan = .zero
            return []
        case .turnedAway(let node):
            guard let row = view.store.node(node), underWay[node] == nil else { return [] }
            return [askNode(row, cluster, view)]
        case .asked(let renew, let node, let proven):
            guard let row = view.store.node(node), underWay[node] == nil else { return [] }
            asked[node] = (view.now, true)
            return renewReceived(renew, row, proven, cluster, keys, view)
        case .linked(let node, let serial):
            scanSoon(view)
            // The handshake has shown the node this clock, which may be set before the next scan.
            if view.clockSkew(of: node) != nil { skewed.insert(node) }
            guard let row = view.store.node(node), underWay[node] == nil else { return [] }
            return confirmCertificate(serial, of: row)
        case .probed(let node, let error):
            guard var command = underWay[node] else { return [] }
            command.promote = error == nil
            command.refusedPromotion =
                error.map { "the leader can't reach \(view.store.node(node)?.address ?? ""): \($0)" } ?? ""
            return [.propose(command)]
        case .concluded(let node, let failure):
            guard let command = underWay.removeValue(forKey: node) else { return [] }
            failures[node] = failure?.message
            guard failure == nil else { return [] }
            guard command.next != nil, let row = view.store.node(node) else {
                asked[node] = nil
                nextScan = .zero
                return []
            }
            asked[node] = (view.now, false)
            return [issueIdentity(for: row, keys, view)]
        }
    }

    /// Whether a node must renew before it gets a session.
    package static func isBarred(_ row: Node, _ view: some ManagerView) -> Bool {
        row.certificateEnd != .zero && view.wallClock.seconds > row.certificateEnd.seconds + Anchor.toleranceSeconds
            && view.store.cluster?.keyState != nil
    }
}

// MARK: - Finding what is due

extension Renewals {
    private mutating func scanSoon(_ view: some ManagerView) { nextScan = min(nextScan, view.now + Self.scanPause) }

    private mutating func scanRows(_ cluster: Cluster, _ view: some ManagerView) -> [Effect] {
        let now = view.now
        if cursor == .none { nextScan = now + max(Self.scanPause, Self.restPerNode * view.store.nodes.count) }
        if let complaint = Self.outvotedClock(view) {
            cursor = .none
            found = [:]
            let since = outvotedSince ?? now
            outvotedSince = now - since >= Self.outvotedLimit ? nil : since
            return outvotedSince == nil ? [.handOver(complaint)] : []
        }
        outvotedSince = nil
        asked = asked.filter { now - $0.value.at < ($0.value.isAnswered ? Self.problemPause : Self.askPause) }
        failures = failures.filter { view.store.node($0.key) != nil }
        skewed = skewed.filter(view.isReachable)
        var room = Self.maxAsked - asked.values.count { !$0.isAnswered } - underWay.count
        var effects: [Effect] = []
        // Managers first: workers check their certificates.
        let workers = view.store.nextNodes(from: &cursor).filter { $0.member == .none }
        for row in view.store.memberRows + workers where !row.pending {
            // The scan waits here for room; if it began again, silent workers would take all the room every time.
            if room <= 0, row.member == .none {
                cursor = row.id
                break
            }
            let skew = view.clockSkew(of: row.id)
            found[row.id] = problem(of: row, skew: skew, view)
            let isOwed = row.previous != nil || Self.isDue(row, cluster, at: view.wallClock)
            let isSkewed = skew != nil || skewed.contains(row.id)
            guard room > 0, isOwed || isSkewed, view.isReachable(row.id), underWay[row.id] == nil else { continue }
            if let last = asked[row.id], !isOwed || now - last.at < Self.askPause { continue }
            room -= 1
            effects.append(askNode(row, cluster, view))
        }
        if !asked.isEmpty || !underWay.isEmpty { scanSoon(view) }
        guard cursor == .none else { return effects }
        problems = found
        found = [:]
        // A problem is logged when it begins, and once an hour while it lasts.
        warnedAt = warnedAt.filter { problems[$0.key] != nil && now - $0.value < .seconds(3600) }
        for (node, problem) in problems.filter({ warnedAt[$0.key] == nil }).sorted(by: { $0.key < $1.key }).prefix(16) {
            warnedAt[node] = now
            effects.append(.warn(node, problem.text))
        }
        return effects
    }

    private mutating func askNode(_ row: Node, _ cluster: Cluster, _ view: some ManagerView) -> Effect {
        asked[row.id] = (view.now, false)
        if view.clockSkew(of: row.id) == nil { skewed.remove(row.id) } else { skewed.insert(row.id) }
        let isDue = Self.isDue(row, cluster, at: view.wallClock)
        return .ask(
            row.id,
            RenewalDue {
                $0.serial = row.serial
                $0.due = isDue
                $0.time = view.wallClock
            })
    }

    /// Whether the certificate in a row must be replaced.
    static func isDue(_ row: Node, _ cluster: Cluster, at time: Timestamp) -> Bool {
        if row.restored || row.certifiedAt < row.roleSince || row.role == .worker && row.spec?.role == .manager {
            return true
        }
        if row.credential.rootEpoch != cluster.rootEpoch || row.ticketEpoch != cluster.linkEpoch { return true }
        let start = row.certificateStart.seconds
        let end = row.certificateEnd.seconds
        let now = time.seconds
        guard start < end, end - start <= cluster.certificateSeconds, start <= now + Anchor.toleranceSeconds else {
            return true
        }
        // The serial is random, so nodes that joined together spread over 50 to 80 % of the life, under any leader.
        return now >= start + (end - start) * (500 + row.serial.low % 301) / 1000
    }

    private func problem(of row: Node, skew: Int64?, _ view: some ManagerView) -> RenewalProblem? {
        let clock = skew.map { ClockSkew.sentence($0, of: row.name, against: view.identity.name) }
        let lateness = Self.lateness(
            start: row.certificateStart.seconds, end: row.certificateEnd.seconds, at: view.wallClock)
        guard let state = lateness ?? failures[row.id].map({ _ in "its certificate is not renewed" }) else {
            return clock.map { RenewalProblem($0, lateSince: nil) }
        }
        let since =
            lateness == nil
            ? .zero : Timestamp(seconds: Self.overdueFrom(row.certificateStart.seconds, row.certificateEnd.seconds))
        let away = "it has no link to the leader, and is renewed when it returns"
        guard let why = clock ?? failures[row.id] ?? (view.isReachable(row.id) ? nil : away) else {
            // A node that has just returned is being renewed.
            return asked[row.id] == nil
                ? nil : RenewalProblem("\(state): it has not answered the leader yet", lateSince: since)
        }
        return RenewalProblem("\(state): \(why)", lateSince: since)
    }

    private static func overdueFrom(_ start: UInt64, _ end: UInt64) -> UInt64 { start + (end - start) / 20 * 17 }

    /// `its certificate expires in 20 hours`, once renewal is overdue; `nil` before that.
    package static func lateness(start: UInt64, end: UInt64, at time: Timestamp) -> String? {
        let now = time.seconds
        guard start != 0, start < end, now >= overdueFrom(start, end) else { return nil }
        return now < end
            ? "its certificate expires in \(roughSpan(seconds: end - now))"
            : "its certificate expired \(roughSpan(seconds: now - end)) ago"
    }

    /// Describes the skew if a majority of the voters agree on a time other than this leader's, whose certificates
    /// would then be useless.
    package static func outvotedClock(_ view: some ManagerView) -> String? {
        let voters = view.members.voters
        let skews = voters.compactMap(view.store.nodeID(of:)).filter(view.isReachable).compactMap(view.clockSkew)
        let agreed = skews.first { one in
            skews.count { ($0 - one).magnitude <= Anchor.toleranceSeconds } * 2 > voters.count
        }
        return agreed.map { ClockSkew.sentence(-$0, of: view.identity.name, against: "most managers") }
    }
}

// MARK: - Answering a node

extension Renewals {
    private mutating func renewReceived(
        _ renew: Renew, _ row: Node, _ proven: Credential?, _ cluster: Cluster, _ keys: ManagerKeys,
        _ view: some ManagerView
    ) -> [Effect] {
        failures[row.id] = renew.problem.isEmpty ? nil : renew.problem.prefix(bytes: Limits.sentenceBytes)
        guard let key = PublicKey(renew.key), key != .zero else { return confirmCertificate(renew.held, of: row) }
        // The answer was lost. A second serial for the same key could end the one that the node is just storing (K2).
        if renew.key == row.key, row.previous != nil {
            return [issueIdentity(for: row, keys, view)]
        }
        let held =
            [row.credential, row.previous, row.restored ? proven : nil].first { $0?.serial == renew.held } ?? nil
        guard let held, held.key != renew.key else {
            return [.answer(row.id, Renewed(Failure(.denied, "this cluster knows the node by another certificate")))]
        }
        // A node that has lost its next key may start again, but not so often that it fills the log.
        let isRestart = held != row.credential && view.wallClock.seconds >= row.certificateStart.seconds + 60
        guard Self.isDue(row, cluster, at: view.wallClock) || isRestart, Self.outvotedClock(view) == nil
        else {
            return [.answer(row.id, Renewed())]
        }
        var command = RenewNode {
            $0.id = row.id
            $0.expected = row.serial
        }
        command.next = Credential(key: renew.key, in: cluster, from: &generator)
        command.previous = held
        command.end = cluster.certificateEnd(from: view.wallClock)
        underWay[row.id] = command
        guard row.role == .worker, row.spec?.role == .manager else { return [.propose(command)] }
        if let why = view.offeredLevel(of: row.id).flatMap(view.store.lackOfLevel) {
            command.refusedPromotion = why
            underWay[row.id] = command
            return [.propose(command)]
        }
        // A manager that can't be dialled would be missing when the others need it to elect a leader.
        guard let address = SocketAddress(row.address) else {
            return step(.probed(row.id, error: "that is not an address"), keys: keys, view)
        }
        return [.probe(row.id, address)]
    }

    /// Ends the previous credential, if the node holds the present one.
    private mutating func confirmCertificate(_ held: Serial, of row: Node) -> [Effect] {
        guard held == row.serial, row.previous != nil else { return [] }
        let command = RenewNode {
            $0.id = row.id
            $0.expected = row.serial
        }
        underWay[row.id] = command
        return [.propose(command)]
    }

    private mutating func issueIdentity(for row: Node, _ keys: ManagerKeys, _ view: some ManagerView) -> Effect {
        do throws(Failure) {
            let identity = try keys.issueIdentity(for: row, view, from: &generator)
            return .answer(row.id, Renewed { $0.identity = identity })
        } catch {
            failures[row.id] = error.message
            return .answer(row.id, Renewed(error))
        }
    }
}

extension Renewed {
    fileprivate init(_ failure: Failure) { self.init { $0.identity = EnrolAnswer { $0.failure = failure } } }
}
