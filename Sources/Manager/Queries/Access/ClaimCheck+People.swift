import Bytes
import Meanings
import Model
import Store
import Wire

// A person shows an ID token from the firm's provider. Nothing in such a token names the key that it is shown with, so
// it works only once, and only just after it was issued. Apply decides whether the token's account is the user's, since
// the first sign-in settles that.

extension ClaimCheck {
    /// Entra dates its tokens five minutes back.
    private static let freshSeconds: UInt64 = 600

    func admitPerson(_ login: LogIn, by signOn: SignOn) throws(Failure) -> AdmitKey {
        let clientID = signOn.provider?.clientID ?? ""
        try requireValid(from: signOn.issuer, for: clientID)
        // Some providers let one client ask for a token that is meant for another.
        if !claims.list("azp").isEmpty { try require("azp", equals: clientID) }
        if !claims.list("nbf").isEmpty { try requirePast("nbf") }
        try requirePast("iat")
        let staleAt = (claims.seconds("iat") ?? 0) + Self.freshSeconds
        try require("iat", "within the last \(Self.freshSeconds / 60) minutes", staleAt > time.seconds)
        let subject = claims["sub"]
        try require("sub", "an account's ID", (1...SignOn.subjectBytes).contains(subject.utf8.count))
        if !signOn.group.isEmpty {
            let isMember = claims.list("groups").contains { $0.utf8.elementsEqual(signOn.group.utf8) }
            try require("groups", "a list with \(signOn.group)", isMember)
        }

        var command = AdmitKey {
            $0.userID = user.id
            $0.signOnRevision = signOn.revision
            $0.subject = subject
        }
        if let secret = login.invitation {
            guard secret.count == 32 else { throw .invitationUnknown }
            command.invitation = OpenInvitation.hash(of: secret)
        }
        command.key = UserKey {
            $0.key = login.key
            $0.expires = time.adding(milliseconds: SignOn.keyHours * 3_600_000)
            $0.note = login.note.prefix(bytes: StoreLimits.noteBytes)
        }
        command.token = Self.spend(login.proof.map(Self.signedPart) ?? Bytes(), until: staleAt)
        return command
    }

    /// A token without its signature, which is no secret. Providers need not give a token an ID, and the same signature
    /// can be spelt in several ways, so this part is what identifies it.
    private static func signedPart(of token: SecretBox) -> Bytes {
        unsafe token.borrow { bytes in
            let end = unsafe bytes.lastIndex(of: UInt8(ascii: ".")) ?? 0
            return Bytes(unsafe Array(bytes[..<end]))
        }
    }
}
