import Channels
import Custody
import Identity
import Link
import Model
import Primitives
import Sealing
import Seams
import Wire

/// One attempt of a `LightWorker` to join, by the protocol of `swarm join`.
final class LightJoiner: GuestAuthority {
    private let host: LightHost
    private let applicant: Applicant
    private var peer: Peer?

    init(name: String, token: JoinSecret, on host: LightHost) {
        var generator = host.makeGenerator()
        let wish = Enrol { ($0.name, $0.address, $0.description) = (name, "\(host.ip):7377", .light(name)) }
        self.host = host
        applicant = Applicant(wish, token: token, from: &generator)
    }

    /// Asks the leader for a row and a certificate, and calls `done` once.
    func joinCluster(at leader: SocketAddress, done: @escaping (Result<KeyHolder, Failure>) -> Void) {
        host.network.connect(leader, timeout: Links.dialTimeout) { [self] result in
            guard case .success(let connection) = result else {
                return done(.failure(Failure(.unavailable, "\(applicant.enrol.name) can't reach the leader")))
            }
            let hello = LinkHello(purpose: .join, epoch: 0, handle: applicant.token.handle)
            var answer = EnrolAnswer { $0.failure = Failure(.unavailable, "\(applicant.enrol.name) got no answer") }
            peer = Peer(
                dial: connection, hello: hello, key: applicant.token.sharedKey, environment: host, authority: self)
            peer?.onMessage = { [self] frame in
                answer = (try? EnrolAnswer.decode(wiping: frame.body)) ?? answer
                peer?.closeChannel()
            }
            peer?.onClosed = { [self] in
                if let failure = answer.failure { return done(.failure(failure)) }
                let (identity, keyring) = applicant.makeNode(from: answer, at: host.time.wallClock)
                done(Result { () throws(Failure) in try KeyHolder(identity: identity, keyring: keyring) })
            }
        }
    }

    var localKey: AgreementKey { applicant.nodeKey }

    func judgeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError) -> InitiatorPayload {
        do throws(IdentityError) {
            return try applicant.judgeManager(payload, key: key, at: host.time.wallClock)
        } catch {
            throw .unauthorised("\(error)")
        }
    }
}

extension NodeDescription {
    static func light(_ name: String) -> NodeDescription {
        NodeDescription { ($0.hostname, $0.os, $0.architecture, $0.runners) = (name, "linux", "x86_64", ["process"]) }
    }
}
