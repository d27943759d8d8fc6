import Bytes
import Cryptography
import Model
import Queries
import Wire

// MARK: - A user who signs in at a provider

extension ClusterSimulation {
    /// Demands single sign-on of a user, which ends the key of their context, and signs them in with a new one.
    func signIn(_ earlier: UserContext) throws(Failure) -> UserContext {
        let provider = SignOnProvider {
            $0.issuer = "https://provider"
            $0.clientID = "cluster"
        }
        let invitation = SecretBox(Random.secret(32, from: &world.random))
        let demand = ChangeUser {
            $0.name = earlier.user
            $0.signOn = SignOn { $0.provider = provider }
            $0.invitation = OpenInvitation { $0.hash = OpenInvitation.hash(of: invitation) }
        }
        try awaitReply(managers[0], .changeUser(demand))
        guard let process = managers[0].clientProcess() else { throw failure("the first manager has no power") }

        var context = earlier
        context.secret = SecretBox(Random.secret(32, from: &world.random))
        let now = process.wallClock.seconds
        let claims = [
            "iss=\(provider.issuer)", "aud=\(provider.clientID)", "sub=\(context.user)", "iat=\(now - 120)",
            "exp=\(now + 600)", ".signature",
        ]
        let login = LogIn {
            $0.user = context.user
            $0.proof = SecretBox(text: claims.joined(separator: "\n"))
            $0.invitation = invitation
        }
        var request = Request { $0.id = RequestID(random: &world.random) }
        request.operation = .logIn(login)
        var answer: SimulatedClient.Answer?
        _ = SimulatedClient(process, as: context, request) { answer = $0 }
        try advance(for: 30, until: { answer != nil }, else: { "\(earlier.user) gets no answer to the sign-in" })
        if case .failure(let refusal)? = answer {
            throw failure("\(context.user) can't sign in: \(refusal.message) \(refusal.why)")
        }
        return context
    }
}
