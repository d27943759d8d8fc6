import HTTP
import StoreAPIs

/// The key that signs a run's request to AWS: a stored one, or a temporary one that STS gives for an identity token.
enum AWSLogin {
    case key(STSAnswer.Credentials)
    case role(arn: String, IdentityToken, StoreClient)

    static let settings =
        [
            Setting("access-key-id", "the ID of an access key", defaultValue: "").explained(
                "Give either an access key, or identity-audience with role-arn."),
            Setting("secret-access-key", "the secret part of that key", .secret, defaultValue: ""),
            Setting("session-token", "the token that comes with a temporary key", .secret, defaultValue: ""),
        ] + IdentityToken.settings + [
            Setting("role-arn", "the role to assume with that token", defaultValue: ""),
            Setting("sts-address", "the URL of an STS other than the region's public one", defaultValue: ""),
        ]

    init(_ run: DriverRun) throws(Failure) {
        let given = ["access-key-id", "secret-access-key", "session-token", "role-arn", "sts-address"].filter {
            !run[$0].isEmpty
        }
        switch (given, try IdentityToken(of: run)) {
        case (["access-key-id", "secret-access-key"], nil),
            (["access-key-id", "secret-access-key", "session-token"], nil):
            self = .key(
                STSAnswer.Credentials(
                    keyID: run["access-key-id"], secretKey: run["secret-access-key"], sessionToken: run["session-token"]
                ))
        case (["role-arn"], let token?), (["role-arn", "sts-address"], let token?):
            let address = run["sts-address"].isEmpty ? AWSService.tokenEndpoint(in: run["region"]) : run["sts-address"]
            let client = try StoreClient(
                run, of: .awsTokenService(subject: token.subject), at: address ?? "", from: "sts-address",
                allowsPlainHTTP: run.isOn("plain-http"))
            self = .role(arn: run["role-arn"], token, client)
        default:
            throw Failure(
                "AWS needs one login: an access key or an identity token",
                try: """
                    --driver-opt access-key-id=ID --seed secret-access-key=SECRET, or \
                    --driver-opt identity-audience=sts.amazonaws.com --driver-opt role-arn=ARN
                    """)
        }
    }

    var assumesRole: Bool { if case .role = self { true } else { false } }

    func credentials() throws(Failure) -> STSAnswer.Credentials {
        switch self {
        case .key(let key): key
        case .role(let arn, let token, let client): try Self.assumeRole(arn, with: token, at: client)
        }
    }

    /// The request needs no signature. Its token is in the body, since servers log URLs.
    private static func assumeRole(_ arn: String, with token: IdentityToken, at client: StoreClient) throws(Failure)
        -> STSAnswer.Credentials
    {
        let form = [
            ("Action", "AssumeRoleWithWebIdentity"), ("Version", "2011-06-15"), ("RoleArn", arn),
            ("RoleSessionName", "conclave"), ("WebIdentityToken", token.text),
        ]
        let answer = try client.request(
            "", for: "the role", body: WebRequest.form(form), contentType: "application/x-www-form-urlencoded")
        guard let credentials = STSAnswer(try answer.acceptedBytes()).credentials else {
            throw Failure("the answer of STS has no temporary key", try: "check sts-address")
        }
        return credentials
    }
}
