import Bytes
import ClientAPI
import Cryptography
import Meanings
import Model
import Relaying
import Store
import Transport
import Wire

/// The connections of users at one manager: says who each is, bounds them, and ends them with their keys.
///
///     arrived ──a user has the key──▶ known ──the key or the user is gone──▶ closed
///        └──▶ confirming ──no user has it, though the store is current──▶ stranger ──one request, or 10 s──▶ closed
package final class UserVisits {
    package typealias Route = (FramedMessage, ChannelEnd) -> Void

    private enum State {
        /// The frames that have come meanwhile.
        case confirming([FramedMessage])
        /// `farewell` is what the stranger is told when its connection is closed.
        case stranger(hasAsked: Bool, until: Moment, farewell: Failure)
        case known(Actor)
    }

    private struct Visit {
        let peer: Peer
        let route: Route
        var state: State
        /// The service whose task has called.
        var service: ServiceID?
    }

    private unowned let manager: Manager
    private var visits: [ChannelID: Visit] = [:]
    private var byUser: [UserID: [Peer]] = [:]
    private var checked = (changes: 0, at: Moment.zero)

    /// The limits for one user at one manager: connections, and requests and streams on all of them together.
    private static let mostEach = 32
    private static let mostQueuedBytes = 64 << 20
    /// A login with a token, and no more.
    private static let strangerBytes = 32 << 10
    private static let strangerLimit = Duration.seconds(10)
    /// A login may wait for an issuer's keys, or for a leader.
    private static let loginLimit = Duration.seconds(40)

    init(_ manager: Manager) { self.manager = manager }

    /// Takes a connection whose handshake has proved a key.
    package func beginVisit(of peer: Peer, route: @escaping Route) {
        if let refusal = peer.parameters.refusalOfClient { return peer.closeChannel(refusal) }
        let key = peer.remoteKey?.bytes ?? Bytes()
        peer.visitor = .stranger(key: key, host: peer.host)
        addVisit(peer, route)
        guard !recognize(peer, key) else { return }
        // The login may have been at another manager, a moment ago.
        peer.pauseReading()
        manager.member.readIndex { [weak self, weak peer] result in
            guard let self, let peer, case .confirming(let early)? = visits[peer.number]?.state else { return }
            guard result.failure == nil else { return peer.closeChannel(.leaderUnknown) }
            if !recognize(peer, key) {
                let until = manager.now + Self.strangerLimit
                visits[peer.number]?.state = .stranger(hasAsked: false, until: until, farewell: .keyUnknown)
                peer.limitInput(to: Self.strangerBytes) { [weak self, unowned peer] in self?.strangerSentTooMuch(peer) }
            }
            for frame in early { frameReceived(frame, from: peer) }
            peer.resumeReading()
        }
    }

    /// Takes a connection to the socket of a task. That socket is the identity.
    package func beginVisit(of peer: Peer, from service: ServiceID, route: @escaping Route) {
        guard let user = manager.store.user(of: service) else {
            return peer.closeChannel(Failure(.denied, "this task's service no longer acts as a user"))
        }
        addVisit(peer, route)
        visits[peer.number]?.service = service
        admit(peer, as: user.actor(at: manager.identity.name))
    }

    private func addVisit(_ peer: Peer, _ route: @escaping Route) {
        manager.registerChannelEnd(peer)
        visits[peer.number] = Visit(peer: peer, route: route, state: .confirming([]))
        peer.onMessage = { [weak self, unowned peer] in self?.frameReceived($0, from: peer) }
    }

    private func recognize(_ peer: Peer, _ key: Bytes) -> Bool {
        guard let found = manager.store.user(withKey: key, at: manager.wallClock) else { return false }
        manager.links.callerIsKnown(peer)
        admit(peer, as: found.user.actor(at: peer.host, key: found.key))
        peer.sendFrame(.welcome, welcome.encoded())
        return true
    }

    private var welcome: Welcome {
        Welcome {
            $0.parameters = LinkParameters { $0.level = FeatureLevel.own }
            $0.managers = manager.store.managerAddresses.map(\.address)
            $0.maxMessage = UInt32(Limits.messageBytes)
            $0.maxValue = UInt32(StoreLimits.secretBytes - 1)
            $0.maxRequests = UInt32(Self.mostEach)
            $0.maxConnections = UInt32(Self.mostEach)
        }
    }

    private func admit(_ peer: Peer, as actor: Actor) {
        let others = byUser[actor.userID, default: []].filter(\.isOpen)
        if others.count >= Self.mostEach {
            // A laptop that was closed leaves an idle connection behind.
            let failure = Failure(.unavailable, "user \(actor.name) has \(Self.mostEach) connections to this manager")
            (others.first { $0.openRequests == 0 } ?? peer).closeChannel(failure)
        }
        peer.visitor = .user(actor)
        visits[peer.number]?.state = .known(actor)
        byUser[actor.userID, default: []].append(peer)
    }

    private func frameReceived(_ frame: FramedMessage, from peer: Peer) {
        guard let visit = visits[peer.number], peer.isOpen else { return frame.wipeSecret() }
        switch visit.state {
        case .confirming(let early) where early.count < Self.mostEach:
            visits[peer.number]?.state = .confirming(early + [frame])
        case .stranger(hasAsked: false, _, _):
            visits[peer.number]?.state = .stranger(
                hasAsked: true, until: manager.now + Self.loginLimit, farewell: frame.isLogin ? .loginOnly : .keyUnknown
            )
            visit.route(frame, peer)
        case .stranger(hasAsked: true, _, let farewell):
            frame.wipeSecret()
            peer.closeChannel(farewell)
        case .confirming:
            frame.wipeSecret()
            peer.closeChannel(.keyUnknown)
        case .known(let actor):
            let own = byUser[actor.userID, default: []]
            guard frame.type.isOpening, own.reduce(0, { $0 + $1.openRequests }) > Self.mostEach else {
                return visit.route(frame, peer)
            }
            frame.wipeSecret()
            let failure = Failure(
                .unavailable, "user \(actor.name) has \(Self.mostEach) requests and streams under way",
                try: "again when one has ended")
            peer.failStream(failure, stream: frame.stream)
        }
    }

    private func strangerSentTooMuch(_ peer: Peer) {
        guard case .stranger(_, _, var farewell)? = visits[peer.number]?.state else { return peer.closeChannel() }
        farewell.why += "; such a connection may send at most \(Self.strangerBytes) bytes"
        peer.closeChannel(farewell)
    }

    func endVisit(of channelEnd: ChannelEnd) {
        switch visits.removeValue(forKey: channelEnd.number)?.state {
        case .known(let actor):
            byUser[actor.userID]?.removeAll { $0 === channelEnd }
            if byUser[actor.userID]?.isEmpty == true { byUser[actor.userID] = nil }
        case .confirming(let early): for frame in early { frame.wipeSecret() }
        case .stranger, nil: break
        }
    }

    // MARK: - Rights that end

    func storeChanged() { if manager.store.accessChanges != checked.changes { recheckVisits() } }

    /// Keys and permits expire, and a stack may cease to be confined, without a change of any user.
    func tickVisits() { if manager.now - checked.at >= .seconds(1) { recheckVisits() } }

    func recheckVisits() {
        checked = (manager.store.accessChanges, manager.now)
        // The leader also has the streams of users who are connected to other managers.
        manager.stepRelays(.rightsChanged)
        guard !visits.isEmpty else { return }
        manager.stepWatchers(.storeChanged)
        for visit in visits.keys.sorted().compactMap({ visits[$0] }) {
            switch visit.state {
            case .confirming: break
            case .stranger(_, let until, let farewell): if manager.now >= until { visit.peer.closeChannel(farewell) }
            case .known(let actor):
                let user = manager.store.user(of: actor, at: manager.wallClock)
                let hasMoved = visit.service != nil && visit.service != user?.serviceID
                if user == nil || hasMoved { visit.peer.closeChannel(.keyUnknown) }
            }
        }
        for peers in byUser.keys.sorted().compactMap({ byUser[$0] })
        where peers.reduce(0, { $0 + $1.queuedBytes }) > Self.mostQueuedBytes {
            peers.max { $0.queuedBytes < $1.queuedBytes }?.closeChannel(
                Failure(.unavailable, "too many answers are unread"))
        }
    }
}

extension FramedMessage {
    fileprivate var isLogin: Bool {
        guard type == .request, case .logIn? = (try? Request.decode(body))?.operation else { return false }
        return true
    }
}

extension Failure {
    fileprivate static let loginOnly = Failure(
        .denied, "this connection serves only one login", why: "its key belonged to no user when it was opened",
        try: "connect again with the same key once the login has succeeded")
    fileprivate static let leaderUnknown = Failure(
        .unavailable, "The swarm does not have a leader", why: "this manager can't find out whether the key is valid")
}
