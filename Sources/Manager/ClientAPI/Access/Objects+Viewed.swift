import Model
import Store
import Wire

// What a user who does not deploy may know of a stack's objects. As for discovery, each message is built anew from the
// fields named here, so a field that is added to the protocol stays hidden.

extension Fault {
    /// Without the output of a hook or a driver, which has had other values than the stack's.
    func viewed(_ detail: Rights.Detail) -> Fault {
        Fault(reason, text: detail == .states ? "(the reason is shown with a permit for logs)" : text)
    }

    /// The output of a task's program is as open as its log.
    func ofTask(_ detail: Rights.Detail) -> Fault { detail == .states ? viewed(detail) : self }
}

extension StringMap {
    var ofStack: StringMap {
        var cut = StringMap()
        for key in [StackLabel.namespace, StackLabel.dockerNamespace] { cut[key] = self[key] }
        return cut
    }
}

// MARK: - Services and tasks

extension ShownService {
    func viewed(_ detail: Rights.Detail) -> ShownService {
        var cut = discovered
        (cut.isCut, cut.nextRun) = (true, nextRun)
        cut.service?.spec = service?.spec?.viewed
        cut.service?.updateStatus?.fault = service?.updateStatus?.fault?.ofTask(detail)
        if let hold = service?.hold {
            cut.service?.hold = Hold { ($0.revision, $0.since) = (hold.revision, hold.since) }
            cut.service?.hold?.isOfStart = hold.isOfStart
        }
        cut.service?.isStopped = service?.isStopped == true
        cut.service?.isWithdrawn = service?.isWithdrawn == true
        cut.holdReason = holdReason.map { reason in
            HoldReason {
                ($0.fault, $0.service, $0.hasFailed) = (reason.fault?.viewed(detail), reason.service, reason.hasFailed)
            }
        }
        return cut
    }
}

extension ServiceSpec {
    fileprivate var viewed: ServiceSpec {
        var cut = discovered
        (cut.task, cut.update, cut.rollback, cut.job) = (task?.viewed, update, rollback, job)
        return cut
    }
}

extension TaskSpec {
    fileprivate var viewed: TaskSpec {
        var cut = discovered
        (cut.forceUpdate, cut.restart, cut.limits, cut.reservations) = (forceUpdate, restart, limits, reservations)
        cut.program?.secrets = (program?.secrets ?? []).map { used in
            SecretReference {
                ($0.secretID, $0.secretName, $0.version) = (used.secretID, used.secretName, used.version)
            }
        }
        cut.program?.configs = (program?.configs ?? []).map { used in
            ConfigReference {
                ($0.configID, $0.configName, $0.version) = (used.configID, used.configName, used.version)
            }
        }
        return cut
    }
}

extension ShownTask {
    func viewed(_ detail: Rights.Detail) -> ShownTask {
        guard let task else { return ShownTask() }
        var cut = task.discovered
        (cut.spec, cut.serviceRevision) = (task.spec?.viewed, task.serviceRevision)
        (cut.failures, cut.startAfter) = (task.failures, task.startAfter)
        (cut.precedesStart, cut.isStep) = (task.precedesStart, task.isStep)
        if let status = task.status {
            cut.status?.exitCode = status.exitCode
            cut.status?.started = status.started
            cut.status?.recordedReason = status.recordedReason
            cut.status?.fault = status.fault?.ofTask(detail)
            if detail > .states { cut.status?.message = status.message }
        }
        return ShownTask {
            ($0.task, $0.nodeName, $0.due, $0.held) = (cut, nodeName, due, held.map { $0.viewed(detail) })
        }
    }
}

extension HeldVersion {
    fileprivate func viewed(_ detail: Rights.Detail) -> HeldVersion {
        guard detail == .states else { return self }
        var cut = HeldVersion { ($0.taskID, $0.source, $0.version, $0.stage) = (taskID, source, version, stage) }
        (cut.shown, cut.attempt, cut.confirmed, cut.atStart) = (shown, attempt, confirmed, atStart)
        (cut.delivered, cut.verified, cut.swapped, cut.notified) = (delivered, verified, swapped, notified)
        cut.recordedFault = fault?.viewed(detail)
        cut.error = cut.recordedFault?.text ?? ""
        return cut
    }
}

// MARK: - Secrets and configs

extension Secret {
    func viewed(_ detail: Rights.Detail) -> Secret {
        var cut = Secret { ($0.id, $0.meta, $0.standing, $0.head) = (id, meta, standing, head) }
        cut.versions = versions.map { $0.viewed(detail) }
        cut.spec = SecretSpec {
            ($0.name, $0.labels, $0.hook, $0.keep) = (name, spec?.labels.ofStack ?? [:], hook, spec?.keep ?? 0)
        }
        // A user who is allowed a registry login must be able to tell which images it is for.
        cut.spec?.labels[SecretSpec.registryLabel] = spec?.labels[SecretSpec.registryLabel]
        cut.spec?.driver = spec?.driver.map { driver in Driver { $0.name = driver.name } }
        cut.spec?.rotation = spec?.rotation.map { own in
            RotationSpec { ($0.schedule, $0.members, $0.rollout) = (own.schedule, own.members, own.rollout) }
        }
        cut.rotation = rotation?.viewed(detail)
        cut.lastCheck = lastCheck?.viewed(detail)
        return cut
    }

    var withoutOutputs: Secret {
        var cut = self
        (cut.rotation, cut.lastCheck) = (rotation?.viewed(.errors), lastCheck?.viewed(.errors))
        for place in versions.indices { cut.versions[place].hook = versions[place].viewed(.errors).hook }
        return cut
    }
}

extension RotationStatus {
    fileprivate func viewed(_ detail: Rights.Detail) -> RotationStatus {
        var cut = RotationStatus { ($0.turn, $0.next, $0.last, $0.owed, $0.asked) = (turn, next, last, owed, asked) }
        (cut.rolloutID, cut.failures, cut.retry, cut.fault) = (rolloutID, failures, retry, fault?.viewed(detail))
        (cut.serverStarted, cut.isServerStopped) = (serverStarted, isServerStopped)
        cut.restsUntil = restsUntil
        cut.storeRemark(remark?.viewed(detail), level: FeatureLevel.own)
        return cut
    }
}

extension CredentialCheck {
    fileprivate func viewed(_ detail: Rights.Detail) -> CredentialCheck {
        var cut = CredentialCheck { ($0.version, $0.since, $0.refusals) = (version, since, refusals) }
        (cut.asked, cut.outcome, cut.fault) = (asked, outcome, fault?.viewed(detail))
        return cut
    }
}

extension StoredVersion {
    fileprivate func viewed(_ detail: Rights.Detail) -> StoredVersion {
        var cut = StoredVersion { ($0.number, $0.created, $0.actor, $0.expires) = (number, created, actor, expires) }
        (cut.rolledBack, cut.exposed, cut.certificateWarning) = (rolledBack, exposed, certificateWarning)
        cut.hook = hook.map { own in
            HookStatus {
                ($0.state, $0.since, $0.retireAfter, $0.keptUntil) = (
                    own.state, own.since, own.retireAfter, own.keptUntil
                )
                $0.fault = own.fault?.viewed(detail)
            }
        }
        return cut
    }
}

extension Config {
    var viewed: Config {
        var cut = Config {
            ($0.id, $0.meta, $0.standing, $0.versions) = (id, meta, standing, versions.map { $0.viewed(.states) })
        }
        cut.spec = ConfigSpec { ($0.name, $0.labels, $0.keep) = (name, spec?.labels.ofStack ?? [:], spec?.keep ?? 0) }
        return cut
    }
}
