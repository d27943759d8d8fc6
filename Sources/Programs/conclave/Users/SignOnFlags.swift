import Bytes
import CommandLine
import Model
import Text
import Wire

/// The options with which an administrator demands single sign-on of a user.
enum SignOnFlags {
    static let demand: [Flag] = [
        .boolean(
            "sso", nil,
            "Demand that the user signs in at the firm's OpenID provider (default the provider that the user has, or else "
                + "the one that all others have)"),
        .text("client-id", nil, "id", "With --sso and --issuer: the ID of this cluster's own client at the provider"),
        .text(
            "client-secret-file", nil, "file",
            "File with that client's secret, for a provider that demands one; every invited user gets it"
        ).offering([.files]),
        .text("group", nil, "name", "With --sso: accept only an account whose token lists this group"),
    ]
    static let withdrawal = Flag.boolean("no-sso", nil, "Withdraw that demand, and print an ordinary invitation")

    /// The demand that the options describe; `nil`: they have no `--sso`.
    static func signOn(for change: ChangeUser, _ session: Session) throws(Failure) -> SignOn? {
        let parsed = session.parsed
        guard parsed.has("sso") else {
            guard let stray = ["client-id", "client-secret-file", "group"].first(where: parsed.isGiven) else {
                return nil
            }
            throw Failure(.invalid, "--\(stray) needs --sso")
        }
        let own = change.creates ? nil : try UserCommands.findUser(change.name, session).user?.signOn
        var signOn = SignOn()
        signOn.group = parsed.text("group") ?? own?.group ?? ""
        signOn.provider = try givenProvider(session) ?? own?.provider
        if signOn.provider == nil { signOn.provider = try commonProvider(session) }
        return signOn
    }

    private static func givenProvider(_ session: Session) throws(Failure) -> SignOnProvider? {
        let parsed = session.parsed
        guard ["issuer", "client-id", "client-secret-file"].contains(where: parsed.isGiven) else { return nil }
        guard let issuer = parsed.text("issuer"), let clientID = parsed.text("client-id") else {
            throw Failure(.invalid, "a provider needs both --issuer and --client-id")
        }
        var provider = SignOnProvider()
        provider.issuer = issuer
        provider.clientID = clientID
        if let path = parsed.text("client-secret-file") {
            let bytes = try ValueInput.text(path, limit: 4096)
            guard let text = try? FileText.read(bytes) else {
                throw Failure(.invalid, "\(path.printable) is not text in UTF-8", try: "save it as UTF-8")
            }
            provider.clientSecret = text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        }
        return provider
    }

    private static func commonProvider(_ session: Session) throws(Failure) -> SignOnProvider {
        let providers = try UserCommands.listUsers(ListObjects(), session).compactMap { $0.user?.signOn?.provider }
        guard let first = providers.first, providers.allSatisfy({ $0 == first }) else {
            throw Failure(
                .invalid, "--sso needs a provider",
                why: providers.isEmpty ? "no user has one yet" : "the other users have different ones",
                try: "--issuer URL --client-id ID; the manual's page Users/Team/SignOn.md has the steps")
        }
        return first
    }
}
