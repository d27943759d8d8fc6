import Bytes
import CurlProgram
import HTTP
import Linux
import Meanings
import Model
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
        var request = WebRequest(address, headers: ["Authorization: Bearer \(bearer)"])
        request.addQuery("audience=\(audience)")
        request.mostSeconds = 20
        let response: WebResponse
        do { response = try Curl.send(request, retries: 2, within: .seconds(90)) } catch {
            throw noToken(error.message)
        }
        guard let token = (try? JSON.read(response.body))?["value"]?.string, !token.isEmpty else {
            throw noToken("its answer has none")
        }
        return token
    }

    private static func noToken(_ why: String) -> Failure {
        Failure(.unavailable, "GitHub has given this job no token", why: why)
    }
}
