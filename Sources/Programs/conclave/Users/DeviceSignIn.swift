import Bytes
import CurlProgram
import HTTP
import Linux
import Model
import Text
import WebTokens

/// Gets a person's ID token from the firm's provider, by the device flow.
struct DeviceSignIn {
    private typealias Form = [(name: String, value: String)]

    private let provider: SignOnProvider
    private let session: Session
    private let loop = Loop()

    /// How many questions in a row may go unanswered while the person is in the browser.
    private static let mostSilences = 3
    private static let answerBytes = 256 << 10

    init(at provider: SignOnProvider, _ session: Session) {
        self.provider = provider
        self.session = session
    }

    /// Shows the person a code, and waits until they have confirmed it.
    func fetchToken(for user: String) throws(Failure) -> SecretBox {
        let settings = IssuerSettings(try ask(IssuerSettings.address(of: provider.issuer)), of: provider.issuer)
        guard let deviceAddress = settings?.deviceAddress, let tokenAddress = settings?.tokenAddress else {
            throw refusal(
                settings == nil
                    ? "it does not publish that URL as its issuer" : "it publishes no safe address for the device flow")
        }
        let answer = try ask(deviceAddress, posting: [("scope", "openid")])
        guard let grant = DeviceGrant(answer) else {
            throw refusal(DeviceGrant.complaint(in: answer, hiding: provider.clientSecret))
        }
        session.printNote(
            "To sign in as \(user), open this page in any browser, and confirm the code \(grant.userCode):")
        session.printNote("    \(grant.page)")
        let token = try awaitToken(of: grant, at: tokenAddress)
        return try SecretBox.ofToken(
            token, from: "the provider", ifTooLong: "ask an administrator to have the provider list fewer groups in it")
    }

    private func awaitToken(of grant: DeviceGrant, at address: String) throws(Failure) -> String {
        var grant = grant
        let form = [("grant_type", "urn:ietf:params:oauth:grant-type:device_code"), ("device_code", grant.deviceCode)]
        let deadline = ContinuousClock.now + .seconds(grant.lifeSeconds)
        var silences = 0
        while .now < deadline {
            _ = loop.run(until: { false }, limit: .seconds(grant.pauseSeconds))
            let answer: JSON
            do throws(Failure) { answer = try ask(address, posting: form) } catch {
                silences += 1
                guard silences < Self.mostSilences else { throw error }
                continue
            }
            silences = 0
            switch grant.takeAnswer(answer) {
            case .waiting: continue
            case .signedIn(let token): return token
            case .expired: throw Self.unconfirmed
            case .refused(let why): throw refusal(why)
            }
        }
        throw Self.unconfirmed
    }

    /// Returns the JSON of an answer with any status, since the device flow's errors are answers too.
    private func ask(_ address: String, posting form: Form? = nil) throws(Failure) -> JSON {
        var request = WebRequest(address, headers: ["Accept: application/json"])
        request.mostSeconds = 20
        request.mostBytes = Self.answerBytes
        // Only an address on loopback has no TLS, and a proxy must not see the codes.
        if !address.hasPrefix("https://") { request.proxy = .direct }
        if let form {
            let fields = form + [("client_id", provider.clientID), ("client_secret", provider.clientSecret)]
            request.method = .post(WebRequest.form(fields.filter { !$0.value.isEmpty }))
        }
        func silence(_ why: String) -> Failure {
            Failure(
                .unavailable, "the provider can't be asked at \(address)", why: why,
                try: "again later; root on a manager needs no provider, and can use the control socket meanwhile")
        }
        let response: WebResponse
        do { response = try Curl.send(request, within: .seconds(30)) } catch { throw silence(error.message) }
        guard let answer = try? JSON.read(response.body, limits: JSONLimits(bytes: Self.answerBytes)) else {
            throw silence("its answer is not JSON")
        }
        return answer
    }

    private func refusal(_ why: String) -> Failure {
        Failure(
            .denied, "\(provider.issuer) has not signed you in", why: why,
            try: "again, or ask an administrator whether the client \(provider.clientID) may use the device flow there")
    }

    private static let unconfirmed = Failure(
        .timedOut, "the code was not confirmed in time", try: "the same command again, for a new code")
}
