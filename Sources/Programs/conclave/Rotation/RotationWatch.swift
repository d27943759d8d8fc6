import CommandLine
import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Waits for the driver runs that a command has triggered, and reverts a setup that does not work.
struct RotationWatch {
    let session: Session
    /// Whether a store's rate limit is waited out, as a deploy does. Otherwise it is reported as the run's failure.
    var outwaitsLimits = false

    /// Enough for an `obtain` and a `prepare` that take the default `--hook-timeout`, behind another run.
    private static let patience = Duration.seconds(100)

    /// Waits until the leader has made or found a secret's value, and prepared it.
    ///
    /// - Throws: `failed` with the program's message, or `timedOut`.
    func awaitRun(of reference: String, failed: String) throws(Failure) -> Secret {
        var secret = try SecretCommands.findSecret(reference, session).secret ?? Secret()
        let isSlow = DriverTraits.of(secret.driverName).placesOrders
        if isSlow { session.printNote("Ordering the certificate of \(secret.name); DNS may take some minutes") }
        let limit = session.parsed.isGiven("timeout") ? nil : isSlow ? .seconds(7300) : Self.patience
        var isDelayed = false
        var isAnnounced = false
        func look(_ ask: Session.Asking) throws(Failure) -> String? {
            guard case .secrets(let list)? = try ask(.listSecrets(session.objectRequest(reference))).result else {
                throw .unexpected
            }
            secret = list.secrets.first?.secret ?? Secret()
            // A token is first signed when its service is created.
            guard secret.rotation?.awaitsService != true else { return nil }
            if secret.isDelayedByStore {
                guard outwaitsLimits else { return nil }
                isDelayed = true
                if !isAnnounced { isAnnounced = announceDelay(of: secret) }
                return "its store limits the rate of requests"
            }
            let isAsked = secret.rotation?.asked ?? .zero != .zero
            guard isAsked || list.secrets.first?.rollout == .preparing else { return nil }
            guard secret.rotation?.isServerStopped != true else {
                throw Failure(.conflict, failed, why: "its server is stopped", try: secret.serverStartAdvice)
            }
            return isAsked ? "the leader has no value yet" : "the prepare hook has not finished"
        }
        var missing: String?
        // The leader ends a delay that lasts too long.
        repeat {
            isDelayed = false
            missing = try session.poll(for: limit, firstPause: .milliseconds(5), look)
        } while missing != nil && isDelayed && limit != nil
        if let missing {
            throw Failure(
                .timedOut, "the rotation of \(reference) has not finished yet, and continues", why: missing,
                try: "conclave status")
        }
        let status = secret.rotation ?? RotationStatus()
        guard status.error.isEmpty else { throw Self.failure(failed, saying: status.fault) }
        if !status.warning.isEmpty { session.printWarning("\(secret.name): \(status.warning)") }
        return secret
    }

    /// - Returns: `false`: the pause is over, and the secret only waits for its turn.
    private func announceDelay(of secret: Secret) -> Bool {
        guard let end = secret.rotation?.restsUntil, end.rawValue > Session.wallClock else { return false }
        session.printNote(
            "Waiting until \(end.wholeSecondsText): the store of \(secret.name) limits the rate of requests")
        return true
    }

    /// Waits for the first run with a driver's new settings. If it fails, the secret is as it was before.
    ///
    /// - Parameter old: `nil`: the secret is new.
    func awaitSetUp(of name: String, replacing old: Secret?) throws(Failure) -> Secret {
        do throws(Failure) {
            return try awaitRun(of: name, failed: "secret \(name) was not \(old == nil ? "created" : "changed")")
        } catch {
            guard error.code != .timedOut else { throw error }
            var failure = error
            if isRestingWithoutValue(name) { failure.message = "secret \(name) has no value yet" }
            takeBack(name, to: old)
            throw failure
        }
    }

    /// Whether a secret's first order has failed, and its source has asked for a pause.
    private func isRestingWithoutValue(_ name: String) -> Bool {
        (try? SecretCommands.findSecret(name, session).secret)?.isRestingWithoutValue == true
    }

    /// Removes a new secret, or restores the settings of an existing one. A secret that holds its source's pause stays.
    func takeBack(_ name: String, to old: Secret?) {
        if let secret = try? SecretCommands.findSecret(name, session).secret, secret.isRestingWithoutValue {
            return session.printNote(
                "secret \(name) stays, since its source limits failed orders. The leader tries again on "
                    + "\(secret.rotation?.restsUntil.wholeSecondsText ?? ""), or as soon as you change its settings. "
                    + "Once you have fixed another cause: conclave secret rotate --force \(name)")
        }
        do throws(Failure) {
            guard let old else { return try SecretRemoval.discardSecret(name, session) }
            try clearFailedRun(since: old)
            var replace = ReplaceSecret {
                $0.reference = name
                $0.hook = old.hook
            }
            replace.driver = old.spec?.driver ?? Driver()
            replace.rotation = old.rotationSpec
            _ = try session.askDaemon(.replaceSecret(replace))
        } catch {
            session.printWarning("secret \(name) stays, with the new settings: \(error.message)")
        }
    }

    /// Waits until any credential that a failed `prepare` created is retired, and removes the set members that the
    /// failed run added.
    private func clearFailedRun(since old: Secret) throws(Failure) {
        var secret = old
        var left: [StoredVersion] = []
        _ = try session.poll(firstPause: .milliseconds(5)) { (_) throws(Failure) in
            secret = try SecretCommands.findSecret(old.name, session).secret ?? old
            left = secret.versions.filter { $0.rolledBack && $0.isUnretired && old[version: $0.number] == nil }
            return left.contains { $0.credential != .retiring || $0.hook?.error.isEmpty == true } ? "" : nil
        }
        SecretRemoval.warnOfCredentials(of: left, session)
        for name in secret.rotationSpec.memberNames where !old.rotationSpec.memberNames.contains(name) {
            let versions = try SecretCommands.findSecret(name, session).secret?.versions ?? []
            // A member that also has versions from elsewhere existed as a separate secret before, and is kept.
            if versions.allSatisfy({ $0.obtained != nil }) { _ = try session.askDaemon(.deleteSecret(.unused(name))) }
        }
    }

    /// Reports the result of a run; with `--wait`, follows its rollout.
    ///
    /// - Returns: the exit code.
    func reportRun(from old: Secret, to new: Secret) throws(Failure) -> Int32 {
        var reply = Reply()
        if new.standing?.rolloutID != old.standing?.rolloutID { reply.rolloutID = new.standing?.rolloutID ?? .none }
        reply.unchanged = reply.rolloutID == .none && new.completed == old.completed
        let number = reply.unchanged ? new.completed : new.newest?.number ?? 0
        return try session.reportRollout(reply, of: "version \(number)", kind: "secret", name: new.name)
    }

    /// A program's message as a failure; what follows `try: ` in it is the advice.
    static func failure(_ message: String, saying fault: Fault?) -> Failure {
        var cause = fault ?? Fault()
        let advice = cause.output.causeAndAdvice.advice
        cause.output = cause.output.causeAndAdvice.cause
        return Failure(.unspecified, message, why: cause.revealed, try: advice.revealed)
    }
}

extension Secret {
    /// A store's rate limit is no reason to keep a new secret: its error names the pause, and one more request costs little.
    var isRestingWithoutValue: Bool {
        versions.isEmpty && rotation?.restsUntil ?? .zero != .zero && !DriverTraits.of(driverName).readsStore
    }
}
