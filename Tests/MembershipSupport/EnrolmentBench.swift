import Bytes
import Cryptography
import Identity
import KeyManagement
import Meanings
import Membership
import Model
import Sealing
import Store
import TestSupport
import Testing
import Wire

/// The founder of a cluster with real keys, and the joiners at its door.
package final class EnrolmentBench {
    package let manager: TestManager
    package let keys: ManagerKeys
    package let anchor: Anchor
    package var generator = SecureGenerator()
    /// The host that joiners come from.
    package var source = "192.0.2.2"
    private var enrolment = Enrolment(generator: SecureGenerator())

    package init(address: String = "192.0.2.1:7377") throws {
        var generator = SecureGenerator()
        let time = Timestamp(seconds: 1_800_000_000)
        let (identity, keyring) = ClusterBootstrap.createCluster(
            name: "m1", address: address, at: time, from: &generator)
        keys = ManagerKeys(try KeyHolder(identity: identity, keyring: keyring))
        manager = TestManager(try ClusterBootstrap.bootstrap(keys, availability: .active, from: &generator))
        manager.identity = identity
        manager.wallClock = time
        anchor = Anchor(clusterID: identity.clusterID, rootKey: try #require(VerifyingKey(identity.rootKey)))
    }

    package func joiner(_ role: Role, name: String = "new", address: String = "192.0.2.2:7377") throws -> Joiner {
        let cluster = manager.store.cluster
        let row = try #require(cluster?.standingToken(role))
        return try joiner(row.handle, name: name, address: address)
    }

    package func joiner(_ handle: Handle, name: String = "new", address: String = "192.0.2.2:7377") throws -> Joiner {
        let token = try #require(keys.joinToken(handle, in: manager.store.cluster))
        return Joiner(Enrol { ($0.name, $0.address) = (name, address) }, token: token, from: &generator)
    }

    package func step(_ event: Enrolment.Event, on channel: ChannelID = 1) -> Enrolment.Effect {
        enrolment.step(event, of: channel, keys: keys, manager)
    }

    /// - Parameter change: alters the request after it was signed.
    package func arrive(
        _ joiner: Joiner, on channel: ChannelID = 1, change: (inout Enrol) -> Void = { _ in }
    ) -> Enrolment.Effect {
        var enrol = joiner.enrol
        change(&enrol)
        let request = Enrolment.Request(
            enrol, token: joiner.token.handle, source: .tcp(host: source, port: 50_000), ownAddresses: ["192.0.2.1"])
        return step(.arrived(request), on: channel)
    }

    /// Lets every probe succeed and commits every proposal, until the joiner is answered.
    package func finish(_ effect: Enrolment.Effect, on channel: ChannelID = 1) -> EnrolAnswer {
        switch effect {
        case .probe: finish(step(.probed(error: nil), on: channel), on: channel)
        case .propose(let proposal):
            finish(step(.applied(.success(manager.commit(proposal))), on: channel), on: channel)
        case .answer(let answer): answer
        }
    }

    package func join(_ joiner: Joiner) -> EnrolAnswer { finish(arrive(joiner)) }

    package func certified(_ certificate: Bytes, by issuer: Bytes) throws -> CertifiedNode {
        try anchor.checkChain(certificate: certificate, issuer: issuer, at: manager.wallClock)
    }

    /// The founder's handshake payload.
    package var greeting: ResponderPayload {
        let identity = manager.identity
        return ResponderPayload {
            $0.parameters = LinkParameters { $0.clusterID = identity.clusterID }
            ($0.certificate, $0.issuer, $0.rootKey) = (identity.certificate, identity.issuer, identity.rootKey)
        }
    }
}
