import CommandLine
import DriverContract
import Meanings
import Model
import Text
import Wire

/// Tells the user what becomes of a secret's old logins, and who would miss them.
struct OldLogins {
    let session: Session

    /// Enough for the searches on the nodes, and for watching the server's sessions.
    private static let verdictTime = Duration.seconds(20)

    /// Waits for the verdict on the logins that completed rollouts have replaced, if it is due at once.
    ///
    /// - Returns: the exit code: 10 if a login stays because a file or a session shows that it is in use.
    func awaitVerdicts(after rollout: Rollout) -> Int32 {
        var code: Int32 = 0
        for step in rollout.steps.prefix(8) where step.secretID != .none && step.from != step.to {
            var shown = ShownSecret()
            _ = try? session.poll(for: Self.verdictTime, firstPause: .milliseconds(10)) { (ask) throws(Failure) in
                let request = session.objectRequest(step.secretID.description)
                guard case .secrets(let list)? = try ask(.listSecrets(request)).result else { throw .unexpected }
                shown = list.secrets.first ?? ShownSecret()
                return shown.awaitsVerdict ? "" : nil
            }
            guard let secret = shown.secret else { continue }
            guard !shown.awaitsVerdict else {
                let why = shown.loginHolders.first { !$0.outlivesTasks }.map { ": \($0.reason)" } ?? ""
                session.printWarning("the old login of \(secret.name) has not ended yet\(why); see conclave status")
                continue
            }
            let now = Timestamp(rawValue: UInt64(clamping: Session.wallClock))
            let kept = shown.loginHolders.filter { holder in
                holder.outlivesTasks && holder.version != secret.completed
                    && secret[version: holder.version]?.hook?.retireAfter ?? .zero <= now.adding(milliseconds: 5000)
            }
            let evidence = kept.first(where: \.isEvidence)
            for holder in kept.prefix(10) where holder != evidence {
                let advice = holder.advice == evidence?.advice ? "" : "; \(holder.advice)"
                session.printWarning("\(Self.staying(holder, of: secret)), since \(holder.reason)\(advice)")
            }
            warnOfEndedLogin(secret[version: step.from], of: secret)
            guard let evidence else { continue }
            session.reportFailure(
                Failure(.unspecified, Self.staying(evidence, of: secret), why: evidence.reason, try: evidence.advice))
            code = Session.changesPending
        }
        return code
    }

    private static func staying(_ holder: LoginHolder, of secret: Secret) -> String {
        let isLost = secret.lastCheck?.lostVersions.contains(holder.version) == true
        return "the old login \(secret.name)@\(holder.version) "
            + (isLost ? "is gone from its server, but may be needed" : "stays valid")
    }

    /// A login that a compromised node has held ends although a file has it.
    private func warnOfEndedLogin(_ version: StoredVersion?, of secret: Secret) {
        guard let version, version.isGivenUp else { return }
        for file in (version.hook?.savedIn ?? []).filter({ !$0.path.isEmpty }).prefix(10) {
            let service = Workload(storedName: file.service)
            session.printWarning(
                "\(secret.name)@\(version.number) has ended, and \(service) had saved it in \(file.path.printable); unless the "
                    + "program rewrites that file, put the current login there, then \(service.restartAdvice)")
        }
    }

    /// Lists who loses a login if these versions end now.
    func warnOfLockouts(from shown: ShownSecret, ending isEnded: (UInt64) -> Bool) {
        guard let secret = shown.secret, !secret.traits.hasTwoRounds else { return }
        for holder in shown.loginHolders where isEnded(holder.version) && !holder.isOfSuccessor {
            session.printWarning("ending \(secret.name)@\(holder.version) may lock somebody out: \(holder.reason)")
        }
    }

    /// Lists the logins that only wait for these nodes to search their tasks' files, and so end once the nodes are lost.
    func warnOfUnsearchedData(on references: [String]) {
        let nodes = references.compactMap { try? NodeCommands.findNode($0, session).node?.id }
        guard !nodes.isEmpty, case .secrets(let list)? = (try? session.askDaemon(.listSecrets(ListObjects())))?.result
        else { return }
        for secret in list.secrets.compactMap(\.secret) {
            for version in secret.versions where version.isValidLogin && version.number != secret.completed {
                let files = (version.hook?.savedIn ?? []).filter { $0.path.isEmpty && nodes.contains($0.nodeID) }
                for service in Set(files.map(\.service)).sorted() {
                    session.printWarning(
                        "\(secret.name)@\(version.number) may now end, although \(Workload(storedName: service)) may have "
                            + "saved it in its data; if you bring that data back, put the current login into it")
                }
            }
        }
    }
}
