import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// Problems with the cluster's certificate authority.
//
// The authority's root is replaced in stages, and a stage ends only when every service's certificate has caught up. One
// slow service can therefore hold up the replacement, so this file finds out which one, and why.

extension ProblemFinder {
    /// How long a stage may last before that is a problem. It is generous, since rollouts of many tasks take their
    /// time.
    private static let stageMilliseconds: UInt64 = 900_000

    /// The authority's state for clients, with up to 20 reasons why the present stage has not ended; `nil`: the cluster
    /// has no authority.
    package var shownAuthority: ShownAuthority? {
        guard let secret = store.authority, let state = secret.authority else { return nil }
        var shown = ShownAuthority {
            $0.state = state
            $0.bundle = secret.bundle
        }
        shown.expires = secret[version: state.issuer]?.expires ?? .zero
        shown.certificates = UInt64(store.certificates.count)
        guard state.stage != .unspecified else { return shown }
        let behind = Array(store.authorityProgress.certificatesBehind(state))
        shown.behind = UInt64(behind.count)
        shown.reasons = behind.prefix(20).map {
            "\($0.certifiedService): \(reasonToWait(for: $0, state).prefix(bytes: 400))"
        }.sorted()
        return shown
    }

    /// Why one service's certificate has not caught up with the present stage: the first reason that applies.
    private func reasonToWait(for secret: Secret, _ state: AuthorityState) -> String {
        let set = [secret] + store.members(of: secret)
        if let task = store.absentTask(using: secret.source),
            let name = store.node(task.nodeID).map(store.shownName)
        {
            return "task \(task.name) may still run with the old files on \(name), which is down; "
                + "bring that node back, or conclave node rm \(name)"
        }
        if let rollout = store.activeRollout(of: secret) {
            let task = store.deliveries.taskBehind(on: secret.source, observed: observed.tasks, ledger: observed.ledger)
            return rollout.state == .paused || rollout.state == .staged
                ? "the rollout of \(secret.name) waits to be resumed"
                : task.map { "task \($0.name) does not have the new files yet" } ?? "its tasks are being watched"
        }
        guard secret[version: secret.completed]?.obtained?.generation == state.generation else {
            return (secret.rotation?.fault ?? secret.rotation?.remark).map {
                "\($0.text); to try again: conclave secret rotate \(secret.name)"
            }
                ?? "its certificate is being issued"
        }
        if let reader = set.lazy.flatMap({ store.versionReaders.oldReaders(of: $0, ledger: observed.ledger) }).first {
            return "task \(reader.task.name) has not read the new files"
        }
        if let kept = set.lazy.flatMap({ store.credentialNeeds.keptCredentials(of: $0) }).first {
            return "task \(kept.1.name) is not notified of changes, and may still use the old files"
        }
        return "its old version has not been released yet; see conclave secret usage \(secret.name)"
    }

    /// Reports a replacement of the root that has been in one stage for too long.
    var authorityProblems: [Problem] {
        guard let secret = store.authority, let state = secret.authority, state.stage != .unspecified,
            state.since.adding(milliseconds: Self.stageMilliseconds) <= time, let shown = shownAuthority
        else { return [] }
        let why = shown.reasons.isEmpty ? "it is paused" : shown.reasons.prefix(3).joined(separator: "; ")
        return [
            Problem(
                .authorityHeld, ProblemObject(secret), since: state.since,
                "the replacement of the authority's root waits: \(why)",
                try: shown.reasons.isEmpty
                    ? "conclave authority continue" : "fix that, or conclave authority continue --without SERVICE")
        ]
    }
}
