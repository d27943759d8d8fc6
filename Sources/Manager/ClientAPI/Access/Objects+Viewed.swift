import Model
import SharedRules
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
        cut.isCut = true
        cut.nextRun = nextRun
        cut.service?.spec = service?.spec?.viewed
        cut.service?.updateStatus?.fault = service?.updateStatus?.fault?.ofTask(detail)
        if let hold = service?.hold {
            cut.service?.hold = Hold {
                $0.revision = hold.revision
                $0.since = hold.since
            }
            cut.service?.hold?.isOfStart = hold.isOfStart
        }
        cut.service?.isStopped = service?.isStopped == true
        cut.service?.isWithdrawn = service?.isWithdrawn == true
        cut.holdReason = holdReason.map { reason in
            HoldReason {
                $0.fault = reason.fault?.viewed(detail)
                $0.service = reason.service
                $0.hasFailed = reason.hasFailed
            }
        }
        return cut
    }
}

extension ServiceSpec {
    fileprivate var viewed: ServiceSpec {
        var cut = discovered
        cut.task = task?.viewed
        cut.update = update
        cut.rollback = rollback
        cut.job = job
        return cut
    }
}

extension TaskSpec {
    fileprivate var viewed: TaskSpec {
        var cut = discovered
        cut.forceUpdate = forceUpdate
        cut.restart = restart
        cut.limits = limits
        cut.reservations = reservations
        cut.program?.secrets = (program?.secrets ?? []).map { used in
            SecretReference {
                $0.secretID = used.secretID
                $0.secretName = used.secretName
                $0.version = used.version
            }
        }
        cut.program?.configs = (program?.configs ?? []).map { used in
            ConfigReference {
                $0.configID = used.configID
                $0.configName = used.configName
                $0.version = used.version
            }
        }
        return cut
    }
}

extension ShownTask {
    func viewed(_ detail: Rights.Detail) -> ShownTask {
        guard let task else { return ShownTask() }
        var cut = task.discovered
        cut.spec = task.spec?.viewed
        cut.serviceRevision = task.serviceRevision
        cut.failures = task.failures
        cut.startAfter = task.startAfter
        cut.precedesStart = task.precedesStart
        cut.isStep = task.isStep
        if let status = task.status {
            cut.status?.exitCode = status.exitCode
            cut.status?.started = status.started
            cut.status?.recordedReason = status.recordedReason
            cut.status?.fault = status.fault?.ofTask(detail)
            if detail > .states { cut.status?.message = status.message }
        }
        return ShownTask {
            $0.task = cut
            $0.nodeName = nodeName
            $0.due = due
            $0.held = held.map { $0.viewed(detail) }
        }
    }
}

extension HeldVersion {
    fileprivate func viewed(_ detail: Rights.Detail) -> HeldVersion {
        guard detail == .states else { return self }
        var cut = HeldVersion {
            $0.taskID = taskID
            $0.source = source
            $0.version = version
            $0.stage = stage
        }
        cut.shown = shown
        cut.attempt = attempt
        cut.confirmed = confirmed
        cut.atStart = atStart
        cut.delivered = delivered
        cut.verified = verified
        cut.swapped = swapped
        cut.notified = notified
        cut.recordedFault = fault?.viewed(detail)
        cut.error = cut.recordedFault?.text ?? ""
        return cut
    }
}

// MARK: - Secrets and configs

extension Secret {
    func viewed(_ detail: Rights.Detail) -> Secret {
        var cut = Secret {
            $0.id = id
            $0.meta = meta
            $0.standing = standing
            $0.head = head
        }
        cut.versions = versions.map { $0.viewed(detail) }
        cut.spec = SecretSpec {
            $0.name = name
            $0.labels = spec?.labels.ofStack ?? [:]
            $0.hook = hook
            $0.keep = spec?.keep ?? 0
        }
        // A user who is allowed a registry login must be able to tell which images it is for.
        cut.spec?.labels[SecretSpec.registryLabel] = spec?.labels[SecretSpec.registryLabel]
        cut.spec?.driver = spec?.driver.map { driver in Driver { $0.name = driver.name } }
        cut.spec?.rotation = spec?.rotation.map { own in
            RotationSpec {
                $0.schedule = own.schedule
                $0.members = own.members
                $0.rollout = own.rollout
            }
        }
        cut.rotation = rotation?.viewed(detail)
        cut.lastCheck = lastCheck?.viewed(detail)
        return cut
    }

    var withoutOutputs: Secret {
        var cut = self
        cut.rotation = rotation?.viewed(.errors)
        cut.lastCheck = lastCheck?.viewed(.errors)
        for index in versions.indices { cut.versions[index].hook = versions[index].viewed(.errors).hook }
        return cut
    }
}

extension RotationStatus {
    fileprivate func viewed(_ detail: Rights.Detail) -> RotationStatus {
        var cut = RotationStatus {
            $0.turn = turn
            $0.next = next
            $0.last = last
            $0.owed = owed
            $0.asked = asked
        }
        cut.rolloutID = rolloutID
        cut.failures = failures
        cut.retry = retry
        cut.fault = fault?.viewed(detail)
        cut.serverStarted = serverStarted
        cut.isServerStopped = isServerStopped
        cut.awaitsService = awaitsService
        cut.restsUntil = restsUntil
        cut.storeRemark(remark?.viewed(detail))
        return cut
    }
}

extension CredentialCheck {
    fileprivate func viewed(_ detail: Rights.Detail) -> CredentialCheck {
        var cut = CredentialCheck {
            $0.version = version
            $0.since = since
            $0.refusals = refusals
        }
        cut.asked = asked
        cut.outcome = outcome
        cut.fault = fault?.viewed(detail)
        return cut
    }
}

extension StoredVersion {
    fileprivate func viewed(_ detail: Rights.Detail) -> StoredVersion {
        var cut = StoredVersion {
            $0.number = number
            $0.created = created
            $0.actor = actor
            $0.expires = expires
        }
        cut.rolledBack = rolledBack
        cut.exposed = exposed
        cut.certificateWarning = certificateWarning
        cut.hook = hook.map { own in
            HookStatus {
                $0.state = own.state
                $0.since = own.since
                $0.retireAfter = own.retireAfter
                $0.keptUntil = own.keptUntil
                $0.fault = own.fault?.viewed(detail)
            }
        }
        return cut
    }
}

extension Config {
    var viewed: Config {
        var cut = Config {
            $0.id = id
            $0.meta = meta
            $0.standing = standing
            $0.versions = versions.map { $0.viewed(.states) }
        }
        cut.spec = ConfigSpec {
            $0.name = name
            $0.labels = spec?.labels.ofStack ?? [:]
            $0.keep = spec?.keep ?? 0
        }
        return cut
    }
}

extension LoginHolder {
    var withoutNames: LoginHolder {
        LoginHolder {
            $0.version = version
            $0.reason = "a service may still use it"
            $0.advice = "conclave problem ls"
            $0.isEvidence = isEvidence
            $0.outlivesTasks = outlivesTasks
            $0.isOfSuccessor = isOfSuccessor
        }
    }
}
