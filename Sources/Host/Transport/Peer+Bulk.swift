import Link
import Model
import Platform
import Wire

/// The second connection of a link, for snapshots and streams to tasks: consensus, sessions and requests never wait
/// behind them. `proto/README.md` §2.5.
///
///     none ──wanted──▶ dialled, or asked for by `DialBulk` ──opened──▶ open ──no stream for 30 s──▶ none
///                                    └──────refused, 5 s──────▶ none
///
/// The end that dialled the link also dials the bulk connection, and closes it when it is idle. After 20 s of idleness
/// the other end asks before it opens a stream, since the dialler may be about to close the connection. The dialler
/// then keeps the connection and says so. It never dials while it has one, so no stream is lost to a newer connection.
struct BulkConnection {
    fileprivate(set) var peer: Peer?
    /// In the bulk connection's own `Peer`: the control connection that it belongs to.
    fileprivate weak var control: Peer?
    /// The callbacks that wait for the connection to open.
    fileprivate var waiting: [(ChannelEnd?) -> Void] = []
    fileprivate var timer: (any Timer)?
}

extension Peer {
    /// How many seconds to wait for a bulk connection.
    private static let bulkSeconds = 5

    func wantBulk(_ done: @escaping (ChannelEnd?) -> Void) {
        guard isOpen else { return done(nil) }
        if let peer = beside.peer, peer.mayBegin { return done(peer) }
        beside.waiting.append(done)
        if beside.waiting.count == 1 { askForBulk(secondsLeft: Self.bulkSeconds) }
    }

    /// Asks once a second: a dialler may find out that its bulk connection is broken only when it answers on it.
    private func askForBulk(secondsLeft: Int) {
        guard secondsLeft > 0 else { return settleBulk(nil) }
        beside.timer = environment.time.after(.seconds(1)) { [weak self] in
            self?.askForBulk(secondsLeft: secondsLeft - 1)
        }
        if isDialler { authority?.dialBulk(beside: self) } else { sendFrame(.dialBulk, DialBulk().encoded()) }
    }

    /// On a control connection `DialBulk` is a request to the dialler; on a bulk connection it confirms that the
    /// connection stays open.
    func receivedDialBulk() {
        if isDialler, !isBulk {
            if let kept = beside.peer, kept.isOpen {
                kept.multiplexer.resetIdle()
                kept.sendFrame(.dialBulk, DialBulk().encoded())
            } else {
                authority?.dialBulk(beside: self)
            }
        } else if !isDialler, isBulk {
            multiplexer.resetIdle()
            beside.control?.settleBulk(self)
        }
    }

    /// Whether a stream may begin on this bulk connection.
    private var mayBegin: Bool {
        isOpen && (isDialler || multiplexer.idleTime(at: environment.time.now) < staleLimit)
    }

    /// Takes a bulk connection that has just opened; any older one has already ended at its dialler.
    func adoptBulk(_ peer: Peer) {
        let old = beside.peer
        beside.peer = peer
        peer.beside.control = self
        // The second handshake may show a certificate that the link is just replacing.
        peer.access = access
        old?.closeChannel()
        settleBulk(peer)
    }

    /// Forgets a bulk connection that has ended.
    func lostBulk(_ peer: Peer) {
        if beside.peer === peer { beside.peer = nil }
    }

    /// Passes the bulk connection to the waiting callbacks; `nil`: it could not be opened.
    func settleBulk(_ peer: Peer?) {
        beside.timer?.cancel()
        let waiting = beside.waiting
        beside.waiting = []
        for done in waiting { done(peer) }
    }

    /// Closes the bulk connection, because its link ends.
    func closeBulk() {
        let peer = beside.peer
        beside.peer = nil
        peer?.closeChannel()
        settleBulk(nil)
    }
}
