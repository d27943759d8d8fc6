import Model

// MARK: - Verifying before a restart

extension RolloutRules {
    /// Whether a task that keeps another version is to verify `due` before it is replaced.
    ///
    /// A rollback is not verified, and an old program can't judge files that were deployed with a new one.
    func mustVerify(_ due: SourceVersion, beforeRestartOf task: StoredTask) -> Bool {
        guard !due.returning, task.spec.verifiesBeforeRestart || restartsForTemplate(task.spec),
            let rollout = versioned(due.source)?.standing.flatMap({ rollouts[$0.rolloutID] })
        else { return false }
        return rollout.steps[due.source]?.version(deployedWith: task.serviceID) == nil
            || task.serviceRevision == services[task.serviceID]?.meta?.specRevision
    }

    /// Whether an outdated task stays for now, because it has yet to accept its next versions, or has refused them.
    ///
    /// A task that is still starting is not waited for: the old value may be why it never gets ready.
    ///
    /// - Parameter observed: `nil`: its node has not reported to this leader yet, so it may be running.
    package func awaitsVerification(_ task: StoredTask, observed: TaskStatus?, ledger: [HeldVersion]) -> Bool {
        guard task.nodeID != .none, observed == nil || observed?.state == .running else { return false }
        let next = task.frozen.compactMap { frozen in
            dueVersion(of: frozen.source, for: task).flatMap { $0.version == frozen.version ? nil : $0 }
        }
        return next.allSatisfy { mustVerify($0, beforeRestartOf: task) }
            && next.contains { ledger.line(answering: $0)?.stage != .verified }
    }
}
