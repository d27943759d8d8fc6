import Bytes
import Meanings
import Model
import SharedRules
import Store
import Wire

// A CI job shows a token from GitHub or GitLab, whose claims say which project, branch and event it is for. If they match
// what the user trusts, and the token is meant for this cluster, the job's key is valid for an hour.

extension ClaimCheck {
    private static let jobMilliseconds: UInt64 = 3_600_000
    /// Events such as `pull_request_target`, `workflow_run` and `repository_dispatch` have the default branch's ref
    /// whatever has caused them, and are the usual ways to run a stranger's code with the repository's rights.
    private static let gitHubEvents = ["push", "release", "schedule", "workflow_dispatch", "deployment"]

    func admitJob(with key: Bytes, in cluster: ClusterID) throws(Failure) -> AdmitKey {
        let trust = user.trust ?? TokenTrust()
        let isGitHub = trust.kind == .github
        try requireValid(from: trust.issuer, for: cluster.audience)
        try requirePast("nbf")
        try require("jti", "present", !claims["jti"].isEmpty)
        try require(isGitHub ? "repository_id" : "project_id", equals: trust.project)
        let ref = isGitHub ? "ref" : "ref_path"
        try require(
            ref, trust.refs.joined(separator: " or "), trust.refs.contains { Wildcard($0).includes(claims[ref]) })
        if isGitHub {
            try require(
                "event_name", Self.gitHubEvents.joined(separator: " or "),
                Self.gitHubEvents.contains(claims["event_name"]))
        } else {
            try require("ref_protected", equals: "true")
            // Before GitLab 18.2.2, the pipeline of a fork's merge request had the parent's ID.
            let source = claims["pipeline_source"]
            try require("pipeline_source", "no merge request", !source.isEmpty && !source.hasSuffix("_request_event"))
        }
        if !trust.environment.isEmpty { try require("environment", equals: trust.environment) }

        var command = AdmitKey {
            $0.userID = user.id
            $0.trust = trust
        }
        command.key = UserKey {
            $0.key = key
            $0.expires = time.adding(milliseconds: Self.jobMilliseconds)
            $0.note =
                isGitHub
                ? "run \(claims["run_id"]) by \(claims["actor"])" : "job \(claims["job_id"]) by \(claims["user_login"])"
        }
        command.token = Self.spend(Bytes(utf8: "\(trust.issuer) \(claims["jti"])"), until: claims.seconds("exp") ?? 0)
        return command
    }
}
