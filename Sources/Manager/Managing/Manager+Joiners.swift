import Audit
import Glibc
import Membership
import Model
import Platform
import Transport
import Wire

// MARK: - Joiners

extension Manager {
    package func joinerArrived(_ enrol: Enrol, token: Handle, peer: Peer) {
        let own = environment.sockets.addresses().map(\.address)
        var arrival = Enrolment.Request(enrol, token: token, source: peer.remoteAddress, ownAddresses: own)
        arrival.time = peer.parameters.time
        stepEnrolment(.arrived(arrival), peer)
    }

    private func stepEnrolment(_ event: Enrolment.Event, _ peer: Peer) {
        switch enrolment.step(event, of: peer.number, keys: keys, self) {
        case .probe(let address): probeAddress(address) { [weak self] in self?.stepEnrolment(.probed(error: $0), peer) }
        case .propose(let proposal):
            member.proposeEntry(proposal) { [weak self] in self?.stepEnrolment(.applied($0), peer) }
        case .answer(let answer):
            if let failure = answer.failure, failure.code != .notLeader {
                stepEventLogger(.joinRefused(address: peer.address, why: failure.message))
            }
            let body = answer.failure == nil ? answer.encodedForWiping() : answer.encoded()
            peer.sendFrame(.enrolAnswer, flags: [.end, .response], body)
            environment.time.after(.seconds(2)) { peer.closeChannel() }
        }
    }

    /// Dials a future manager and hangs up; `done` gets the reason why it can't be reached, or `nil`.
    func probeAddress(_ address: SocketAddress, done: @escaping (String?) -> Void) {
        environment.sockets.connect(address, timeout: Links.dialTimeout) { result in
            if case .success(let connection) = result { connection.abort() }
            // A node that is not a manager hangs up at once.
            done(result.failure.flatMap { $0.code == ECONNRESET ? nil : $0.detail })
        }
    }
}
