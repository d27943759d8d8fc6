import Bytes
import Cryptography
import Link
import Logging
import Meanings
import Membership
import Model
import Platform
import Sealing
import Transport
import Wire

/// A holder's connection to one manager. `proto/README.md` §8.1.
///
///     ┌─▶ try each half ──accepted──▶ connected ──closed, or after an hour──┐
///     │        └──all refused──▶ ask for a half ──▶ store it ───────────────┤
///     └────────────────────────────── pause ◀───────────────────────────────┘
///
/// The holder dials, so a half goes only to the manager's known address. While the manager runs, the connection stays open, and
/// a copy of its disk gets nothing.
final class HolderLink {
    private let manager: NodeID
    private unowned let holder: HalfHolder
    private let environment: any Environment
    private let throwawayKey: AgreementKey
    private var peer: Peer?
    /// The half that is being tried, or that the manager has accepted; `nil`: the link asks for a new one.
    private var half: HolderHalf?
    private var timer: (any Timer)?
    /// The address of the latest connection.
    private var dialled = ""
    private var failedAddresses: [String: Moment] = [:]
    private var refusals = Backoff<Duration>(from: HolderLink.pause, upTo: .seconds(8))
    private var isStopped = false

    /// A manager that has booted waits this long for its holder.
    private static let pause = Duration.milliseconds(500)
    /// A new connection takes the way of the next unlock, which an old one does not prove.
    private static let trialPause = Duration.seconds(3600)

    init(to manager: NodeID, _ holder: HalfHolder) {
        self.manager = manager
        self.holder = holder
        environment = holder.environment
        var generator = environment.makeGenerator()
        throwawayKey = AgreementKey(random: &generator)
        beginRound(after: .zero)
    }

    var isConnected: Bool { half != nil && peer?.isOpen == true }

    func stopDialling() {
        isStopped = true
        timer?.cancel()
        peer?.closeChannel()
    }

    /// Also tells the manager whether this node is leaving.
    func showHalf() {
        guard isConnected else { return }
        peer?.sendHolding {
            $0.half = half?.secret
            $0.leaves = holder.isLeaving
        }
    }

    private func beginRound(after pause: Duration) {
        guard !isStopped else { return }
        timer?.cancel()
        timer = environment.time.after(pause) { [weak self] in
            guard let self else { return }
            tryHalves(holder.file.content.halves(for: manager)[...])
        }
    }

    /// - Parameter use: not called if the manager can't be reached.
    private func connect(_ use: @escaping (HolderLink, any Connection) -> Void) {
        let book = AddressBook(overrides: holder.overrides) { [failedAddresses] in failedAddresses[$0] }
        guard let known = holder.manager(manager),
            let text = book.bestAddress(of: book.overrides(for: known) + [known.address]),
            let address = SocketAddress(text)
        else { return beginRound(after: Self.pause) }
        environment.sockets.connect(address, timeout: Links.dialTimeout) { [weak self] result in
            guard let self, !isStopped else { return (try? result.get())?.abort() ?? () }
            guard case .success(let connection) = result else {
                failedAddresses[text] = environment.time.now
                refusals.reset()
                return beginRound(after: Self.pause)
            }
            dialled = text
            use(self, connection)
        }
    }

    // MARK: - Holding

    private func tryHalves(_ halves: ArraySlice<HolderHalf>) {
        guard let next = halves.first else { return askForHalf() }
        connect { link, connection in
            link.half = next
            let hello = LinkHello(purpose: .hold, epoch: 0, handle: next.pair)
            let peer = Peer(
                dial: connection, hello: hello, key: next.proof, environment: link.environment, authority: link)
            link.peer = peer
            peer.onClosed = { [weak link] in if link?.isStopped == false { link?.tryHalves(halves.dropFirst()) } }
            peer.onOpen = { [weak link] in link?.managerProved() }
        }
    }

    private func managerProved() {
        refusals.reset()
        peer?.onClosed = { [weak self] in self?.beginRound(after: Self.pause) }
        peer?.onMessage = { [weak self] in if let answer = Holding($0) { self?.answerReceived(answer) } }
        showHalf()
        timer = environment.time.after(Self.trialPause) { [weak self] in
            self?.holder.file.checkDisk()
            self?.peer?.closeChannel()
        }
    }

    // MARK: - Pairing

    private func askForHalf() {
        half = nil
        guard holder.node?.identity.removed == false, !holder.isLeaving else { return endRefusedRound() }
        connect { link, connection in
            guard let keys = link.holder.node?.holder, let key = keys.keyring.ticketKey else {
                connection.abort()
                return link.endRefusedRound()
            }
            let hello = LinkHello(purpose: .pair, epoch: keys.identity.ticketEpoch, handle: keys.keyring.ticket)
            let peer = Peer(dial: connection, hello: hello, key: key, environment: link.environment, authority: link)
            let pairs = link.holder.file.content.halves(for: link.manager).map(\.pair)
            link.peer = peer
            peer.onOpen = { [unowned peer] in peer.sendHolding { $0.pairs = pairs } }
            peer.onMessage = { [weak link] in if let answer = Holding($0) { link?.answerReceived(answer) } }
            peer.onClosed = { [weak link] in link?.endRefusedRound() }
        }
    }

    private func endRefusedRound() {
        failedAddresses[dialled] = environment.time.now
        beginRound(after: refusals.takePause())
    }

    private func answerReceived(_ answer: Holding) {
        guard !isStopped, let known = holder.manager(manager) else { return }
        if answer.isReleased {
            if answer.isUnlocked, holder.isLeaving { holder.unlockedManagers.insert(known.shownName) }
            holder.file.changeHalves({ $0.remove(for: known.nodeID) }, done: { _ in })
        } else if half == nil, let new = HolderHalf(answer.half) {
            peer?.onClosed = nil
            holder.file.changeHalves({ $0.add(new, for: known) }) { [weak self, logger = holder.logger] error in
                if let error { logger.warning("the half of \(known.shownName)'s key can't be stored: \(error)") }
                self?.beginRound(after: error == nil ? .zero : .seconds(60))
            }
        }
        peer?.closeChannel()
    }
}

extension HolderLink: GuestAuthority {
    var localKey: AgreementKey { half == nil ? holder.node?.holder.nodeKey ?? throwawayKey : throwawayKey }

    /// The pre-shared key of a pair has proved the manager's disk. A new half is taken only from the manager itself.
    func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        guard !isStopped else { throw .refused }
        guard half == nil else {
            return InitiatorPayload { $0.parameters = LinkParameters { $0.level = FeatureLevel.own } }
        }
        guard let node = holder.node else { throw .refused }
        peer.node = manager
        let own = try node.links.authorizeResponder(payload, key: key, peer: peer)
        guard peer.node == manager, peer.access == .full else { throw .refused }
        return own
    }
}
