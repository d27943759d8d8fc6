import Link
import Model
import Seams
import Wire

/// The second connection of a link, for snapshots and programs: consensus, sessions and requests never wait behind
/// them. `proto/README.md` §2.5.
///
///     none ──wanted──▶ dialled, or asked for by `DialBulk` ──opened──▶ open ──no stream for 30 s──▶ none
///                                    └──────refused, 5 s──────▶ none
///
/// The end that dialled the link dials it, and closes it when it is idle. The other end begins no stream on one that
/// has been idle for 20 s, since its dialler may be about to close it, but asks first. The dialler then keeps the
/// connection and says so. It never dials while it has one, so no stream is lost to a newer connection.
struct BulkConnection {
    fileprivate(set) var peer: Peer?
    /// In the bulk connection's own `Peer`: the control connection that it belongs to.
    fileprivate weak var control: Peer?
    /// Who waits for it, while it is being opened.
    fileprivate var waiting: [(Port?) -> Void] = []
    fileprivate var timer: (any Timer)?
}

extension Peer {
    /// For how many seconds a bulk connection is waited for.
    private static let bulkSeconds = 5

    func wantBulk(_ done: @escaping (Port?) -> Void) {
        guard isOpen else { return done(nil) }
        if let peer = beside.peer, peer.mayBegin { return done(peer) }
        beside.waiting.append(done)
        if beside.waiting.count == 1 { askForBulk(secondsLeft: Self.bulkSeconds) }
    }

    /// Asks once a second: a dialler may learn only from its own answer that its bulk connection is broken.
    private func askForBulk(secondsLeft: Int) {
        guard secondsLeft > 0 else { return settleBulk(nil) }
        beside.timer = environment.time.after(.seconds(1)) { [weak self] in
            self?.askForBulk(secondsLeft: secondsLeft - 1)
        }
        if isDialler { authority?.dialBulk(beside: self) } else { sendFrame(.dialBulk, DialBulk().encoded()) }
    }

    /// On a control connection `DialBulk` asks the dialler; on a bulk connection it answers that this one stays.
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

    /// It opened; an older one that is still here has ended at its dialler.
    func adoptBulk(_ peer: Peer) {
        let old = beside.peer
        beside.peer = peer
        peer.beside.control = self
        old?.closeChannel()
        settleBulk(peer)
    }

    /// It ended.
    func lostBulk(_ peer: Peer) {
        if beside.peer === peer { beside.peer = nil }
    }

    /// Tells those who wait; `nil`: it could not be opened.
    func settleBulk(_ peer: Peer?) {
        beside.timer?.cancel()
        let waiting = beside.waiting
        beside.waiting = []
        for done in waiting { done(peer) }
    }

    /// The link ends, with all of it.
    func closeBulk() {
        let peer = beside.peer
        beside.peer = nil
        peer?.closeChannel()
        settleBulk(nil)
    }
}
