import Channels
import Custody
import Glibc
import Model
import Seams
import Wire

// MARK: - Joiners

extension Manager {
    package func joinerArrived(_ enrol: Enrol, token: Handle, peer: Peer) {
        let own = environment.network.addresses().map(\.address)
        let arrival = Enrolment.Arrival(enrol, token: token, source: peer.remoteAddress, ownAddresses: own)
        stepEnrolment(.arrived(arrival), peer)
    }

    private func stepEnrolment(_ event: Enrolment.Event, _ peer: Peer) {
        switch enrolment.step(event, of: peer.number, keys: keys, self) {
        case .probe(let address):
            environment.network.connect(address, timeout: Links.dialTimeout) { [weak self] result in
                if case .success(let connection) = result { connection.abort() }
                // A node outside of a cluster hangs up at once.
                let error = result.failure.flatMap { $0.code == ECONNRESET ? nil : $0.detail }
                self?.stepEnrolment(.probed(error: error), peer)
            }
        case .propose(let proposal):
            member.proposeEntry(proposal) { [weak self] in self?.stepEnrolment(.applied($0), peer) }
        case .answer(let answer):
            let body = answer.failure == nil ? answer.encodedForWiping() : answer.encoded()
            peer.sendFrame(.enrolAnswer, flags: [.end, .response], body)
            environment.time.after(.seconds(2)) { peer.closeChannel() }
        }
    }
}
