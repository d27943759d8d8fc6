import Cryptography
import Identity
import Link
import Meanings
import Membership
import Model
import Platform
import Sealing
import Transport
import Wire

/// One attempt of a `LightWorker` to join, by the protocol of `swarm join`.
final class LightJoiner: GuestAuthority {
    private let host: LightHost
    private let joiner: Joiner
    private var peer: Peer?

    init(name: String, token: JoinSecret, on host: LightHost) {
        var generator = host.makeGenerator()
        let requested = Enrol {
            $0.name = name
            $0.address = "\(host.ip):7377"
            $0.description = .light(name)
        }
        self.host = host
        joiner = Joiner(requested, token: token, from: &generator)
    }

    /// Asks the leader for a row and a certificate, and calls `done` once.
    func joinCluster(at leader: SocketAddress, done: @escaping (Result<KeyHolder, Failure>) -> Void) {
        host.sockets.connect(leader, timeout: Links.dialTimeout) { [self] result in
            guard case .success(let connection) = result else {
                return done(.failure(Failure(.unavailable, "\(joiner.enrol.name) can't reach the leader")))
            }
            let hello = LinkHello(purpose: .join, epoch: 0, handle: joiner.token.handle)
            var answer = EnrolAnswer { $0.failure = Failure(.unavailable, "\(joiner.enrol.name) got no answer") }
            peer = Peer(
                dial: connection, hello: hello, key: joiner.token.sharedKey, environment: host, authority: self)
            peer?.onMessage = { [self] frame in
                answer = (try? EnrolAnswer.decode(wiping: frame.body)) ?? answer
                peer?.closeChannel()
            }
            peer?.onClosed = { [self] in
                if let failure = answer.failure { return done(.failure(failure)) }
                let (identity, keyring) = joiner.makeNode(from: answer, at: host.time.wallClock)
                done(Result { () throws(Failure) in try KeyHolder(identity: identity, keyring: keyring) })
            }
        }
    }

    var localKey: AgreementKey { joiner.nodeKey }

    func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        do throws(IdentityError) {
            return try joiner.authorizeManager(payload, key: key, at: host.time.wallClock)
        } catch {
            throw .unauthorised("\(error)")
        }
    }
}

extension NodeDescription {
    static func light(_ name: String) -> NodeDescription {
        NodeDescription {
            $0.hostname = name
            $0.os = "linux"
            $0.architecture = "x86_64"
            $0.runners = ["process"]
            $0.level = FeatureLevel.own
        }
    }
}
