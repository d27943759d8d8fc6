import CommandLine
import DriverContract
import Meanings
import Model
import Store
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
        let isLost = secret.lastCheck?.lacksLogin(of: holder.version) == true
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

    /// Warnings about the logins that wait for these nodes, and so may end once the nodes are lost or removed. That includes a
    /// login that is still the current one, which a later rotation would end.
    func warningsBeforeGivingUp(_ references: [String]) -> [String] {
        let nodes = references.compactMap { try? NodeCommands.findNode($0, session).node }.filter { !$0.isLost }
        guard !nodes.isEmpty, case .secrets(let list)? = (try? session.askDaemon(.listSecrets(ListObjects())))?.result,
            case let secrets = list.secrets.compactMap(\.secret).filter(\.hasOwnCredential), !secrets.isEmpty
        else { return [] }
        let tasks = ((try? TaskCommands.listTasks(ListTasks(), session)) ?? []).compactMap(\.task)
        var warnings: [String] = []
        for node in nodes {
            let left = tasks.filter { $0.nodeID == node.id && (!$0.hasEnded || $0.state == .orphaned) }
            for secret in secrets {
                let end = "nothing keeps that login valid now"
                for name in Set(left.filter { $0.spec.secretIDs.contains(secret.id) }.map(\.name)).sorted() {
                    warnings.append("task \(name) may still run on \(node.name) with a login of \(secret.name); \(end)")
                }
                let files = secret.versions.filter(\.isValidLogin).flatMap { $0.hook?.savedIn ?? [] }
                for service in Set(files.filter { $0.path.isEmpty && $0.nodeID == node.id }.map(\.service)).sorted() {
                    warnings.append(
                        "\(Workload(storedName: service)) may have saved a login of \(secret.name) in its data on "
                            + "\(node.name); \(end), so if you bring that data back, put the current login into it")
                }
            }
        }
        return warnings
    }
}

extension Secret {
    fileprivate var hasOwnCredential: Bool { head.isEmpty && versions.contains(where: \.mayHaveCredential) }
}
