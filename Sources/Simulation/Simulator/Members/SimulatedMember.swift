import Bytes
import Managing
import Model
import Platform
import Raft
import RaftLog
import SimulatedDisks
import Store
import Wire

/// One manager's `Member` on its host, across stops and starts.
final class SimulatedMember: SimulatedLife {
    private(set) var id: MemberID
    private(set) var member: Member?
    /// `nil` for a member that has joined later.
    private var initialConfiguration: Configuration?
    unowned let simulation: MemberSimulation
    /// Whether each snapshot that it is offered replaces another transfer, whose first portion is spoilt.
    var getsSpoiltTransfers = false
    private var channels: [Int: SimulatedChannel] = [:]
    /// The keyring on disk.
    var keys = LogKeys([SimulatedMember.logKey(1)])
    /// Whether the running process is rotating its log key.
    var isRotating = false
    // The state at the last check.
    var steps: UInt64 = 0
    var index = Index.zero
    /// The last log position that was durable.
    var durable = LogPosition()
    /// The log position before a damage, until the member has caught up with it again.
    var lost: LogPosition?
    /// The last torn end of the log.
    var tornEnd: (file: String, offset: Int)?
    /// Whether the log was corrupted since the member stopped.
    var isDamaged = false
    /// The newest segment at the last corruption: any later segment continues after the damage.
    private var newestWhenDamaged: String?
    /// Whether the member was ever the only voter, so that a damaged log may show it as that again.
    private var wasOnlyVoter = false
    /// Whether the last start has ended with the advice to join again.
    private var isRefusingToStart = false

    static let cluster = ClusterID(high: 1, low: 1)
    /// Small, so that segments are started, covered and reused all the time.
    static let segmentBytes = 65_536

    init(_ simulation: MemberSimulation, _ host: SimulatedHost, _ initialConfiguration: Configuration) {
        self.simulation = simulation
        self.initialConfiguration = initialConfiguration
        id = MemberID(UInt64(host.index + 1))
        super.init(host)
        makeFolders()
    }

    private func makeFolders() {
        for folder in ["/var", "/var/lib", Self.state, "\(Self.state)/log", "\(Self.state)/snapshots"] {
            do throws(SystemError) { try host.files.makeDirectory(folder, mode: 0o700) } catch {
                preconditionFailure("\(error)")
            }
        }
    }

    private var world: SimulatedWorld { simulation.world }

    func boot() {
        guard process == nil else { return }
        if isRefusingToStart { joinAgain() }
        let process = startProcess()
        let identity = LogIdentity(
            cluster: Self.cluster, member: id, incarnation: Incarnation(high: 3, low: id.rawValue))
        simulation.checkSegments(of: self)
        let maySeeDamage = newestSegment == newestWhenDamaged
        process.turn {
            do throws(Model.Failure) {
                let member = try Member.open(
                    environment: process, logger: simulation.logger(host.name), identity: identity, keys: keys,
                    stateDirectory: Self.state, initialConfiguration: initialConfiguration,
                    otherManagers: simulation.members.filter { $0 !== self }.map(\.host.name),
                    segmentBytes: Self.segmentBytes)
                self.member = member
                simulation.checkStart(self, member.consensus)
                if let file = member.damage?.file, file.hasPrefix("seg-"), !maySeeDamage {
                    simulation.recordViolation(
                        "L7: \(host.name) finds \(file) damaged, although the log already continues past every damage")
                }
                member.events = self
                member.startTicking()
            } catch {
                haltProcess(error)
            }
        }
        if hasOldKeys { rotateLogKey() }
        for other in simulation.members where other !== self { reconnect(other) }
    }

    /// Boots repeatedly, killed at the first sync, then at the second, and so on, until a new segment continues after
    /// the damage. The next boot succeeds, and reports what it found.
    func bootThroughKills() {
        var syncs = 0
        while process == nil, newestSegment == newestWhenDamaged, !isRefusingToStart {
            host.failDisk(after: syncs, .kill)
            boot()
            if hasVanished { forget() }
            syncs += 1
        }
        host.cancelDiskFault()
        boot()
    }

    /// Follows the advice of a member that refused to start: its host begins on an empty disk, as another member.
    private func joinAgain() {
        simulation.noteInStory("\(host.name) joins again")
        losePower()
        host.files.erase()
        makeFolders()
        id = simulation.replaceMember(id)
        initialConfiguration = nil
        keys = keys.withoutOlder
        index = .zero
        durable = LogPosition()
        lost = nil
        tornEnd = nil
        isDamaged = false
        wasOnlyVoter = false
        isRefusingToStart = false
    }

    private var newestSegment: String? {
        try? host.files.list("\(Self.state)/log").filter { $0.hasPrefix("seg-") }.max()
    }

    /// Replaces a lost channel between two members; each then sends the other a reminder.
    private func reconnect(_ other: SimulatedMember) {
        for (one, two) in [(self, other), (other, self)] {
            guard let process = one.process else { continue }
            world.plan(after: 1000 + world.below(200_000), in: process) {
                one.member?.memberUnreachable(two.id)
                one.member?.memberReached(two.id)
            }
        }
    }

    func propose(_ proposal: Proposal, _ sealed: Bytes, done: @escaping (Applied) -> Void) {
        guard let process, process.isAlive else { return }
        world.plan(after: 10, in: process) { [self] in
            member?.proposeEntry(proposal, sealed: sealed) { result in
                if case .success(let applied) = result { done(applied) }
            }
        }
    }

    func changeMembers(_ requests: [MemberChange]) {
        guard let process, process.isAlive else { return }
        world.plan(after: 10, in: process) { [self] in member?.changeMembers(requests) { _ in } }
    }

    func requestRead(done: @escaping (Index) -> Void) {
        guard let process, process.isAlive else { return }
        world.plan(after: 10, in: process) { [self] in
            member?.readIndex { result in
                if case .success(let index) = result { done(index) }
            }
        }
    }

    // MARK: - Stops and damage

    /// Stops the member cleanly.
    func stop(_ done: @escaping () -> Void) { stop(by: { [member] in member?.stopMember($0) }, done) }

    /// Corrupts the log while the member is down: often at a truncation record, since the records before and after it
    /// contradict each other.
    func damageCutOrLog() {
        // Recorded afterwards, since the damage may remove the newest segment.
        defer { noteDamage() }
        let cuts = records.filter { $0.content?.truncateAfter != nil }
        guard !cuts.isEmpty, world.below(2) == 0 else { return damageLog() }
        let cut = world.pick(cuts)
        flip(cut.file, at: cut.offset)
    }

    /// Corrupts the newest segment's header. The tail may be a second old, so only the records show the log's end.
    func damageHeaderAfterPowerCut() {
        losePower()
        guard let newestSegment else { return }
        noteDamage()
        flip(newestSegment, at: 100)
    }

    /// Corrupts the last entries and every later record, so that only the tail shows how far the log went.
    func damageEndAfterPowerCut() {
        losePower()
        let all = records
        guard let last = all.lastIndex(where: { $0.content?.entries.isEmpty == false }) else { return }
        noteDamage()
        for record in all[last...] { flip(record.file, at: record.offset) }
    }

    /// The ordinal of the last record in the log.
    var lastOrdinal: UInt64 { records.last?.ordinal ?? 0 }

    /// Corrupts the tail and every record after `ordinal`, so that the log shows only what it held then.
    func damageTailAndRecords(after ordinal: UInt64) {
        losePower()
        noteDamage()
        for record in records where record.ordinal > ordinal { flip(record.file, at: record.offset) }
        for page in [0, LogLimits.pageBytes] { flip("tail", at: page + 112) }
    }

    private func noteDamage() {
        isDamaged = true
        newestWhenDamaged = newestSegment
    }

    private func flip(_ file: String, at offset: Int) {
        host.files.disk.flip("\(Self.state)/log/\(file)", at: offset, mask: 1)
    }

    private var records: [LogSurvey.Record] {
        var records: [LogSurvey.Record] = []
        try? LogSurvey.walk(LogFolder(host.files, "\(Self.state)/log"), keys: keys) { item in
            if case .record(let record) = item { records.append(record) }
        }
        return records
    }

    /// Changes a byte of each whole snapshot, or of each copy.
    func damageSnapshots(endingIn suffixes: [String]) {
        let folder = "\(Self.state)/snapshots"
        for name in (try? host.files.list(folder)) ?? [] where suffixes.contains(where: name.hasSuffix) {
            host.files.disk.flip("\(folder)/\(name)", at: LogLimits.pageBytes + 50, mask: 1)
        }
    }

    override func forget() {
        super.forget()
        member = nil
        isRotating = false
        for channel in channels.values { channel.close() }
        channels = [:]
        for other in simulation.members { other.channels.removeValue(forKey: host.index)?.close() }
    }
}

// MARK: - The member's events

extension SimulatedMember: MemberEvents {
    func sendRaftMessage(_ message: RaftMessage) {
        simulation.noteVote(message)
        guard let target = simulation.member(message.to) else { return }
        guard let process = target.process, process.isAlive, !world.isCut(host, target.host) else { return }
        if !simulation.isHealed, world.below(100) == 0 { return }
        world.plan(after: world.delay(message.encodedSize), in: process) { target.member?.receiveRaftMessage(message) }
    }

    func openSnapshotChannel(to id: MemberID, _ done: @escaping ((any SnapshotChannel)?) -> Void) {
        guard let process, let target = simulation.member(id) else { return done(nil) }
        // Occasionally dialling takes as long as many entries do.
        world.plan(after: world.delay(0) * (world.below(4) == 0 ? 100 : 1), in: process) { [self] in
            guard target.id == id, target.isRunning, !world.isCut(host, target.host) else { return done(nil) }
            done(channel(to: target))
        }
    }

    private func channel(to target: SimulatedMember) -> SimulatedChannel {
        if let open = channels[target.host.index], open.isOpen { return open }
        let (near, far) = SimulatedChannel.pair(self, target)
        channels[target.host.index] = near
        target.channels[host.index] = far
        return near
    }

    func entryApplied(_ applied: Applied) {
        if member?.consensus.configuration.isOnlyVoter(id) == true { wasOnlyVoter = true }
    }

    func storeRestored() { simulation.installs += 1 }
    func roleChanged(_ role: Consensus.Role, _ term: Term, leader: MemberID) {}

    func haltProcess(_ failure: Model.Failure) {
        // A failing or full disk is an expected fault: the service manager tries again.
        let isOfDisk = host.diskFault != nil || failure.code == .unavailable
        if isDamaged, wasOnlyVoter, failure.advisesJoiningAgain {
            isRefusingToStart = true
        } else if !isOfDisk {
            simulation.recordViolation("\(host.name) can't go on: \(failure.message): \(failure.why)")
        }
        let process = process
        world.plan(after: 0) { [self] in
            if self.process === process { simulation.handleFatalExit(self) }
        }
    }
}

extension Model.Failure {
    /// Whether a person who reads this failure would join the manager again, and give up no data.
    fileprivate var advisesJoiningAgain: Bool {
        advice.hasPrefix("if they have a leader, move \(SimulatedLife.state) away and join this manager again.")
    }
}
