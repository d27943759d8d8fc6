import Bytes
import Meanings
import Model
import TestSupport
import Testing
import Wire

@testable import Applying
@testable import Queries
@testable import SharedRules
@testable import Store
@testable import StoreSupport

private func key(_ byte: UInt8) -> Bytes { Bytes([UInt8](repeating: byte, count: 32)) }

private func name(_ kind: KeyKind, _ epoch: UInt32) -> KeyEpoch {
    KeyEpoch(kind, epoch: epoch, commitment: key(UInt8(kind.rawValue) * 32 + UInt8(epoch)))
}

private func envelope(_ epoch: UInt32) -> Bytes {
    ValueEnvelope { ($0.suite, $0.epoch, $0.valueID) = (1, epoch, ValueID(high: 1, low: 1)) }.encoded()
}

/// A store whose keys of epoch 1 are listed. After every command its snapshot must load to an equal store.
private final class KeyedStoreFixture {
    var fixture = StoreFixture(clustered: false)

    init(level: UInt32 = FeatureLevel.own) {
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.level = level
        bootstrap.cluster?.payloadEpoch = 1
        bootstrap.cluster?.linkEpoch = 1
        bootstrap.cluster?.rootEpoch = 1
        bootstrap.node?.ticketEpoch = 1
        fixture.run(.bootstrap(bootstrap))
        turn { $0.listed = [name(.payload, 1), name(.link, 1), name(.root, 1)] }
    }

    var store: ReplicatedStore { fixture.store }
    var cluster: Cluster { store.cluster ?? Cluster() }
    func row(_ number: UInt8) -> Node { store.node(NodeID(high: UInt64(number), low: 0)) ?? Node() }

    @discardableResult
    func run(_ command: Command, sealed: Bytes = Bytes()) -> FailureCode? {
        let outcome = fixture.run(command, sealed: sealed)
        #expect(throws: Never.self) {
            var loader = StoreLoader()
            for piece in pieces(store) { try loader.loadPortion(piece.bytes) }
            let loaded = try loader.finishLoading()
            #expect(loaded.cluster == store.cluster && loaded.allNodes == store.allNodes)
            #expect(
                loaded.weight == store.weight
                    && loaded.indexes.secrets.payloadEpochs == store.indexes.secrets.payloadEpochs)
        }
        return outcome.failure?.code
    }

    @discardableResult
    func turn(_ fill: (inout TurnKeys) -> Void) -> FailureCode? { run(.turnKeys(TurnKeys(fill))) }

    @discardableResult
    func change(_ fill: (inout ChangeCluster) -> Void) -> FailureCode? { run(.changeCluster(ChangeCluster(fill))) }

    func replaceKey(_ kind: KeyKind) {
        let epoch = (cluster.keyState?.lastEpoch ?? 0) + 1
        #expect(turn { $0.staged = [name(kind, epoch)] } == nil)
        let root = RootTransition { ($0.epoch, $0.key) = (epoch, key(UInt8(epoch))) }
        #expect(turn { ($0.activated, $0.root) = (epoch, root) } == nil)
    }

    @discardableResult
    func addNode(_ number: UInt8, _ role: Role = .worker, token: UInt64 = 0, _ fill: (inout Node) -> Void = { _ in })
        -> FailureCode?
    {
        var node = Node { ($0.id, $0.role, $0.key) = (NodeID(high: UInt64(number), low: 0), role, key(number)) }
        (node.serial, node.ticketEpoch) = (Serial(high: 1, low: 1), cluster.linkEpoch)
        fill(&node)
        return run(.addNode(AddNode { ($0.node, $0.token) = (node, Handle(high: 0, low: token)) }))
    }

    @discardableResult
    func renew(_ number: UInt8, _ fill: (inout RenewNode) -> Void = { _ in }) -> FailureCode? {
        let (row, serial) = (row(number), Serial(high: 2, low: store.index.rawValue))
        var renew = RenewNode { ($0.id, $0.expected, $0.previous) = (row.id, row.serial, row.credential) }
        renew.next = Credential { ($0.key, $0.serial, $0.ticketEpoch) = (key(200), serial, cluster.linkEpoch) }
        fill(&renew)
        return run(.renewNode(renew))
    }

    @discardableResult
    func addToken(_ number: UInt64, _ role: Role = .worker, _ fill: (inout JoinToken) -> Void = { _ in })
        -> FailureCode?
    {
        var token = JoinToken { ($0.role, $0.handle, $0.publicKey) = (role, Handle(high: 0, low: number), key(1)) }
        fill(&token)
        return fixture.run(.rotateToken(RotateToken { $0.token = token }), sealed: envelope(cluster.payloadEpoch))
            .failure?
            .code
    }

    var validTokens: [UInt64] { cluster.tokens.filter { $0.refusal(at: store.time) == nil }.map(\.handle.low) }
}

/// The commands that turn keys, change settings, renew certificates and make tokens.
@Suite struct KeyTests {
    private let it = KeyedStoreFixture()

    // MARK: Keys

    @Test func `a backup is outdated by a link key or a root, also by one that was rotated before level 6`() {
        for kind in [KeyKind.payload, .link, .root] {
            let keys = KeyedStoreFixture()
            func noteBackup() { keys.run(.noteBackup(NoteBackup(.stored, index: keys.store.index))) }
            noteBackup()
            keys.replaceKey(kind)
            keys.run(.raiseLevel(RaiseLevel { $0.level = 6 }))
            #expect(!keys.store.isLastBackupOutdated)
            keys.addNode(7)
            #expect(keys.store.isLastBackupOutdated == (kind != .payload))
            noteBackup()
            #expect(!keys.store.isLastBackupOutdated)
            keys.replaceKey(kind)
            #expect(keys.store.isLastBackupOutdated == (kind != .payload))
        }
    }

    @Test func `a ready node of a restored cluster is awaited, and down once its time is up`() {
        let keys = KeyedStoreFixture()
        keys.addNode(7)
        let ready = NodeObservation { ($0.id, $0.status) = (keys.row(7).id, NodeStatus { $0.state = .ready }) }
        keys.run(.observeNodes(ObserveNodes { $0.nodes = [ready] }))
        let founder = Node { ($0.id, $0.member) = (NodeID(high: 5, low: 2), MemberID(1001)) }
        keys.fixture.store.forceNewCluster(with: founder, at: .zero)
        #expect(keys.store.countNodes(where: \.isReady) == 0 && keys.row(7).status?.mayHoldLease == true)
        #expect(NodeObservation(correcting: keys.row(7), to: .awaited, at: .zero) == nil)
        #expect(NodeObservation(correcting: keys.row(7), to: .absent, at: .zero)?.status?.state == .down)
    }

    @Test func `a step that does not fit the keys' state is refused and changes nothing`() {
        it.turn { $0.staged = [name(.root, 2)] }
        let before = it.cluster
        let steps: [(inout TurnKeys) -> Void] = [
            { _ in }, { $0.listed = [name(.payload, 1)] }, { $0.staged = [name(.link, 2)] },
            { $0.staged = [name(.link, 4)] }, { $0.staged = [KeyEpoch(.link, epoch: 3, commitment: [1])] },
            { $0.activated = 1 }, { $0.activated = 2 }, { $0.retired = [name(.root, 1)] },
            { $0.retired = [name(.root, 2)] }, { $0.rewraps = [Rewrap { $0.epoch = 2 }] },
        ]
        for (place, step) in steps.enumerated() {
            #expect(it.turn(step) == .conflict && it.cluster == before, "\(place)")
        }
    }

    @Test func `each step changes the commitment that managers must confirm`() {
        var seen: Set<[UInt8]> = [it.cluster.keyringCommitment.array]
        it.replaceKey(.root)
        seen.insert(it.cluster.keyringCommitment.array)
        it.turn { $0.retired = [name(.root, 1)] }
        seen.insert(it.cluster.keyringCommitment.array)
        it.change { $0.peerUnlock = false }
        #expect(seen.count == 3 && !seen.contains(it.cluster.keyringCommitment.array))
    }

    @Test func `a payload key is retired only when no secret and no token names it`() throws {
        _ = it.fixture.secret("s", sealed: envelope(1))
        it.addToken(7)
        it.replaceKey(.payload)
        let secret = try it.store.findSecret("s")
        for id in [secret.id, SecretID(high: 0, low: 7)] {
            #expect(it.turn { $0.retired = [name(.payload, 1)] } == .conflict)
            let rewrap = Rewrap {
                ($0.secretID, $0.valueID, $0.epoch, $0.wrappedKey) = (id, ValueID(high: 1, low: 1), 2, key(1))
            }
            it.turn { $0.rewraps = [rewrap] }
        }
        #expect(it.turn { $0.retired = [name(.payload, 1)] } == nil && it.cluster.keyState?.purge == it.store.index)
        #expect(try it.store.findSecret("s").meta == secret.meta)
    }

    @Test func `a staged stack keeps its payload key until it expires`() {
        let secret = StagedSecret { ($0.id, $0.spec) = (SecretID(high: 9, low: 9), SecretSpec { $0.name = "s" }) }
        let stage = StagePiece { ($0.deployment, $0.piece) = (DeploymentID(high: 1, low: 1), .secret(secret)) }
        #expect(it.run(.stagePiece(stage), sealed: envelope(1)) == nil)
        let isNamed = [0, 3_600_000].map {
            it.store.isNamed(name(.payload, 1), at: it.store.time.adding(milliseconds: $0))
        }
        #expect(isNamed == [true, false])
    }

    @Test func `a link key is retired only when no row's credential names it`() {
        it.replaceKey(.link)
        #expect(it.renew(1) == nil && it.turn { $0.retired = [name(.link, 1)] } == .conflict)
        #expect(it.renew(1) { $0.next = nil } == nil && it.turn { $0.retired = [name(.link, 1)] } == nil)
    }

    @Test func `the cluster remembers its last roots, and each new root ends all tokens`() {
        it.addToken(1)
        for _ in 0...StoreLimits.roots { it.replaceKey(.root) }
        #expect(
            it.cluster.roots.map(\.epoch) == Array(3...18) && it.cluster.rootKey == key(18) && it.validTokens.isEmpty)
    }

    @Test func `the removal of a secret asks every manager for a purge`() {
        _ = it.fixture.secret("s")
        _ = it.fixture.removeSecret("s")
        #expect(it.cluster.keyState?.purge == it.store.index)
    }

    @Test(arguments: [false, true], [UInt32(7), 8])
    func `a manager that leaves ends keys and tokens, from level 8 also the workers' tokens`(
        isRemoved: Bool, level: UInt32
    ) {
        let it = KeyedStoreFixture(level: level)
        let kept: [UInt64] = level < 8 ? [1] : []
        it.change { $0.autolock = true }
        it.replaceKey(.unlock)
        it.addToken(1)
        it.addToken(2, .manager)
        it.addNode(2, .manager)
        let id = it.row(2).id
        it.run(
            isRemoved
                ? .removeNode(RemoveNode { $0.id = id }) : .updateNode(UpdateNode { ($0.id, $0.role) = (id, .worker) }))
        #expect(it.cluster.keyState?.wanted == [.payload, .link, .unlock] && it.validTokens == kept)
        #expect(it.cluster.managersRevision == it.store.index)
    }

    // MARK: Settings

    @Test func `a setting out of its bounds, or one that needs autolock, is refused and changes nothing`() {
        let passphrase = BackupRecipient {
            ($0.key, $0.salt, $0.passes, $0.memoryKiB) = (key(1), key(1).slice(0..<16), 1, 8)
        }
        let before = it.cluster
        #expect(
            it.change { $0.certificateSeconds = 3599 } == .invalid && it.change { $0.taskHistory = 101 } == .invalid)
        #expect(it.change { $0.certificateSeconds = .max } == .invalid)
        #expect(it.change { ($0.autolock, $0.passphrase) = (true, BackupRecipient { $0.key = key(1) }) } == .invalid)
        #expect(
            it.change { $0.passphrase = passphrase } == .conflict && it.change { $0.rotate = [.unlock] } == .conflict)
        #expect(it.cluster == before && it.change { ($0.autolock, $0.passphrase) = (true, passphrase) } == nil)
        it.change { $0.autolock = false }
        #expect(it.cluster.lock?.passphrase == nil)
    }

    @Test func `autolock asks for one unlock key, which locks nothing if autolock is turned off meanwhile`() {
        it.change { $0.autolock = true }
        it.turn { $0.staged = [name(.unlock, 2)] }
        it.change { $0.autolock = true }
        #expect(it.cluster.keyState?.wanted == [])
        it.change { $0.autolock = false }
        it.turn { $0.activated = 2 }
        #expect(it.cluster.lock?.epoch == 0 && it.cluster.oldKeys == [name(.unlock, 2)])
    }

    @Test func `an unlock by peers is recorded only for a manager, and only if the policy allows it`() {
        it.addNode(2)
        #expect(it.change { $0.unlocked = it.row(2).id } == .denied && it.change { $0.unlocked = it.row(1).id } == nil)
        #expect(it.row(1).unlockedAt == it.store.time)
        it.change { $0.peerUnlock = false }
        #expect(it.change { $0.unlocked = it.row(1).id } == .denied)
    }

    // MARK: Certificates

    @Test func `a renewal for another serial, an old link key or a pending node is refused`() {
        it.addNode(2)
        it.addNode(3) { $0.pending = true }
        it.replaceKey(.link)
        let before = it.row(2)
        #expect(
            it.renew(2) { $0.expected = .none } == .conflict && it.renew(2) { $0.next?.ticketEpoch = 1 } == .conflict)
        #expect(it.renew(2) { $0.previous = nil } == .invalid && it.renew(2) { $0.next?.key = [1] } == .invalid)
        #expect(it.renew(3) == .conflict && it.row(2) == before)
    }

    @Test func `a renewal promotes only a node whose spec still asks for it`() {
        it.addNode(2)
        it.addNode(3) { $0.spec = NodeSpec { $0.role = .manager } }
        for number in [2, 3] as [UInt8] { it.renew(number) { $0.promote = true } }
        #expect(it.row(2).role == .worker && it.row(3).role == .manager && it.row(3).member == MemberID(2))
        #expect(it.row(3).roleSince == it.row(3).certifiedAt && it.cluster.managersRevision == it.store.index)
    }

    @Test func `a promotion beyond the limit of managers is given up`() {
        it.addNode(2) { $0.spec = NodeSpec { $0.role = .manager } }
        for number in 1..<StoreLimits.managers { it.addNode(UInt8(2 + number), .manager) }
        #expect(it.renew(2) { $0.promote = true } == nil && it.store.memberRows.count == StoreLimits.managers)
        #expect(it.row(2).spec?.role == .worker && it.row(2).refusedPromotion.contains("at most"))
    }

    // MARK: Tokens

    @Test func `a limited token stands beside the standing one, whose rotation ends both`() {
        it.addToken(1)
        it.addToken(2, .manager)
        it.addToken(3) { $0.limited = true }
        #expect(it.validTokens == [1, 2, 3] && it.cluster.standingToken(.worker)?.handle.low == 1)
        it.addToken(4)
        #expect(it.validTokens == [2, 4] && it.addNode(2, token: 3) == .denied)
    }

    @Test func `a token admits as many nodes as it allows until it expires, and a refusal costs no use`() {
        it.addToken(1) { ($0.limited, $0.uses) = (true, 2) }
        #expect(it.addNode(2, token: 1) == nil && it.addNode(2, token: 1) == .conflict)
        #expect(it.addNode(3, token: 1) { $0.ticketEpoch = 9 } == .notLeader)
        #expect(
            it.addNode(3, token: 1) == nil && it.addNode(4, token: 1) == .denied && it.addNode(4, token: 9) == .denied)
        let end = it.store.time.adding(milliseconds: 3000)
        it.addToken(2) { ($0.limited, $0.expires) = (true, end) }
        #expect(it.addNode(4, token: 2) == nil && it.addNode(5, token: 2) == .denied)
    }

    @Test func `valid and ended tokens are both bounded`() {
        let most = UInt64(StoreLimits.limitedTokens)
        for number in 1...most { #expect(it.addToken(number) { $0.limited = true } == nil) }
        #expect(it.addToken(most + 1) { $0.limited = true } == .conflict)
        it.addToken(most + 2)
        it.addToken(most + 3)
        #expect(it.validTokens == [most + 3] && it.cluster.tokens.count == StoreLimits.endedTokens + 1)
    }
}
