import Bytes
import Cryptography
import Identity
import Model
import Sealing
import Wire

/// A node's side of renewal, in two phases on disk: the next key is stored before the leader hears of it, and replaces
/// the old key in the same write as its certificate (K2).
///
///     idle ──due──▶ storing the next key ──▶ idle ──answered──▶ storing the certificate ──▶ idle
///
/// The leader asks until its row is confirmed, so nothing here is retried.
package struct Renewal {
    package enum Event {
        case due(RenewalDue)
        case answered(Renewed)
        /// The answer to `store`: why the keyring could not be written; `nil`: it is durable.
        case stored(error: String?)
    }

    package enum Effect {
        /// Applies the change to the keyring as it is when its turn comes, and writes it.
        case store((inout Keyring) -> Void)
        /// Sends to the manager that asked or answered last.
        case send(Renew)
        /// A new certificate is in force.
        case renewed
        /// The leader's answer holds no usable certificate; `why` is empty if none was due.
        case declined(why: String)
    }

    private enum State { case idle, storingKey, storingCertificate }

    private var state = State.idle
    /// Why the last renewal failed on this node; empty: it did not.
    package private(set) var problem = ""
    private var generator: SecureGenerator

    package init(generator: SecureGenerator) { self.generator = generator }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, _ holder: KeyHolder, at time: Timestamp) -> [Effect] {
        switch (state, event) {
        case (.idle, .due(let due)):
            guard due.due || due.serial != holder.identity.certificateBody.serial else {
                return [request(withKey: false, holder, time)]
            }
            guard holder.keyring.nextNodeKey == nil else { return [request(withKey: true, holder, time)] }
            state = .storingKey
            let key = AgreementKey(random: &generator).secret
            return [.store { $0.nextNodeKey = key }]
        case (.idle, .answered(let renewed)): return acceptAnswer(renewed, holder, time)
        case (.storingKey, .stored(let error)), (.storingCertificate, .stored(let error)):
            let wasKey = state == .storingKey
            state = .idle
            problem = error.map { "its keyring can't be written: \($0)" } ?? ""
            let request = request(withKey: wasKey, holder, time)
            return error == nil && !wasKey ? [request, .renewed] : [request]
        case (.storingKey, .due), (.storingKey, .answered), (.storingCertificate, .due),
            (.storingCertificate, .answered):
            return []
        case (.idle, .stored): preconditionFailure("a renewal's driver is out of step")
        }
    }

    private func request(withKey: Bool, _ holder: KeyHolder, _ time: Timestamp) -> Effect {
        var renew = Renew {
            $0.held = holder.identity.certificateBody.serial
            $0.time = time
            $0.problem = problem
        }
        if withKey, let next = Self.nextKey(holder) { renew.key = next.publicKey.bytes }
        return .send(renew)
    }

    private static func nextKey(_ holder: KeyHolder) -> AgreementKey? {
        holder.keyring.nextNodeKey.flatMap { $0.count == 32 ? AgreementKey(secret: $0) : nil }
    }

    private mutating func acceptAnswer(_ renewed: Renewed, _ holder: KeyHolder, _ time: Timestamp) -> [Effect] {
        guard let answer = renewed.identity, answer.failure == nil else {
            return [.declined(why: renewed.identity?.failure?.message ?? "")]
        }
        var identity = holder.identity
        let anchor = Anchor(identity).extended(by: answer.roots)
        let certified: CertifiedNode
        do throws(IdentityError) {
            certified = try anchor.checkChain(certificate: answer.certificate, issuer: answer.issuer, at: time)
        } catch {
            return [.declined(why: "\(error)")]
        }
        // An answer may come twice.
        guard let next = Self.nextKey(holder), certified.key == next.publicKey else { return [] }
        guard certified.nodeID == identity.nodeID, answer.ticketKey?.count == 32,
            (certified.role == .manager) == (answer.member != .none), !answer.managers.isEmpty
        else { return [.declined(why: "the answer is malformed")] }
        let isNewRole = answer.member != (holder.keyring.identity(of: identity) ?? identity).member
        identity.certificate = answer.certificate
        identity.issuer = answer.issuer
        identity.ticketEpoch = answer.ticketEpoch
        identity.rootKey = anchor.newestRoot.key
        identity.roots = anchor.roots.suffix(StoreLimits.roots)
        identity.member = answer.member
        identity.managers = answer.managers
        let logKey = SecretBox(Random.secret(32, from: &generator))
        state = .storingCertificate
        return [
            .store { [identity] keyring in
                keyring.nodeKey = next.secret
                keyring.nextNodeKey = nil
                keyring.issuingSeed = nil
                keyring.ticket = answer.ticket
                keyring.ticketKey = answer.ticketKey
                keyring.identity = identity
                guard isNewRole else { return }
                // This one write makes the former log unreadable, whenever its files are removed.
                keyring.cluster = nil
                keyring.lock = nil
                keyring.openers = []
                keyring.lockedSince = .zero
                keyring.logKeys = []
                keyring.purged = .zero
                if answer.member != .none { keyring.addLogKey(logKey) }
            }
        ]
    }
}
