import Bytes
import Linux
import Model
import Registries
import Text

/// The OIDC token of the CI job that runs this command.
enum JobToken {
    static let variable = "CONCLAVE_ID_TOKEN"

    static func fetch(for cluster: ClusterID) throws(Failure) -> SecretBox {
        let given = environmentVariable(variable)?.filter { !$0.isWhitespace } ?? ""
        let token = given.isEmpty ? try askGitHub(for: cluster.audience) : given
        return try SecretBox.ofToken(
            token, from: "the job", ifTooLong: "check that \(variable) has nothing but the token")
    }

    private static func askGitHub(for audience: String) throws(Failure) -> String {
        guard let address = environmentVariable("ACTIONS_ID_TOKEN_REQUEST_URL"),
            let bearer = environmentVariable("ACTIONS_ID_TOKEN_REQUEST_TOKEN")
        else {
            throw Failure(
                .invalid, "this job has no OIDC token",
                try:
                    "on GitHub, give the job \"permissions: id-token: write\"; on GitLab, declare \(variable) in id_tokens, with aud: \(audience)"
            )
        }
        let options = [
            ("url", "\(address)\(address.contains("?") ? "&" : "?")audience=\(audience)"),
            ("header", "Authorization: Bearer \(bearer)"),
        ]
        let loop = Loop()
        let curl = try ChildProgram.start(
            [
                "curl", "--disable", "--silent", "--show-error", "--fail", "--globoff", "--max-time", "20", "--retry",
                "2", "--config", "-",
            ],
            reading: TagLookup.configuration(options), on: loop)
        _ = loop.run(until: { curl.isDone }, limit: .seconds(90))
        guard let token = (try? JSON.read(curl.output))?["value"]?.string, !token.isEmpty else {
            throw Failure(
                .unavailable, "GitHub has given this job no token", why: curl.complaint ?? "its answer has none")
        }
        return token
    }
}
