import Bytes
import Custody
import Identity
import Model
import Primitives
import Sealing
import Store
import TestSupport
import Testing
import Wire

/// The founder of a cluster with real keys, and the joiners at its door.
final class EnrolmentBench {
    let manager: TestManager
    let keys: ManagerKeys
    let anchor: Anchor
    var generator = SecureGenerator()
    /// The host that joiners come from.
    var source = "192.0.2.2"
    private var enrolment = Enrolment(generator: SecureGenerator())

    init(address: String = "192.0.2.1:7377") throws {
        var generator = SecureGenerator()
        let time = Timestamp(seconds: 1_800_000_000)
        let (identity, keyring) = Founding.foundCluster(name: "m1", address: address, at: time, from: &generator)
        keys = ManagerKeys(try KeyHolder(identity: identity, keyring: keyring))
        manager = TestManager(try Founding.bootstrap(keys, availability: .active, from: &generator))
        manager.identity = identity
        manager.wallClock = time
        anchor = Anchor(clusterID: identity.clusterID, rootKey: try #require(VerifyingKey(identity.rootKey)))
    }

    func applicant(_ role: Role, name: String = "new", address: String = "192.0.2.2:7377") throws -> Applicant {
        let cluster = manager.store.cluster
        let row = try #require(cluster?.standingToken(role))
        return try applicant(row.handle, name: name, address: address)
    }

    func applicant(_ handle: Handle, name: String = "new", address: String = "192.0.2.2:7377") throws -> Applicant {
        let token = try #require(keys.joinToken(handle, in: manager.store.cluster))
        return Applicant(Enrol { ($0.name, $0.address) = (name, address) }, token: token, from: &generator)
    }

    func step(_ event: Enrolment.Event, on channel: ChannelID = 1) -> Enrolment.Effect {
        enrolment.step(event, of: channel, keys: keys, manager)
    }

    /// - Parameter change: alters the request after it was signed.
    func arrive(
        _ applicant: Applicant, on channel: ChannelID = 1, change: (inout Enrol) -> Void = { _ in }
    ) -> Enrolment.Effect {
        var enrol = applicant.enrol
        change(&enrol)
        let arrival = Enrolment.Arrival(
            enrol, token: applicant.token.handle, source: .tcp(host: source, port: 50_000), ownAddresses: ["192.0.2.1"])
        return step(.arrived(arrival), on: channel)
    }

    /// Lets every probe succeed and commits every proposal, until the joiner is answered.
    func finish(_ effect: Enrolment.Effect, on channel: ChannelID = 1) -> EnrolAnswer {
        switch effect {
        case .probe: finish(step(.probed(error: nil), on: channel), on: channel)
        case .propose(let proposal):
            finish(step(.applied(.success(manager.commit(proposal))), on: channel), on: channel)
        case .answer(let answer): answer
        }
    }

    func join(_ applicant: Applicant) -> EnrolAnswer { finish(arrive(applicant)) }

    func certified(_ certificate: Bytes, by issuer: Bytes) throws -> CertifiedNode {
        try anchor.checkChain(certificate: certificate, issuer: issuer, at: manager.wallClock)
    }

    /// The founder's handshake payload.
    var greeting: ResponderPayload {
        let identity = manager.identity
        return ResponderPayload {
            $0.parameters = LinkParameters { $0.clusterID = identity.clusterID }
            ($0.certificate, $0.issuer, $0.rootKey) = (identity.certificate, identity.issuer, identity.rootKey)
        }
    }
}
