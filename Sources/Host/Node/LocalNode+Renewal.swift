import Identity
import KeyManagement
import Logging
import Managing
import Meanings
import Membership
import Model
import Platform
import Sealing
import Transport
import Wire

// MARK: - The node's certificate

extension LocalNode {
    func receiveRenewalDue(_ frame: FramedMessage, from channel: ChannelEnd) {
        // A manager that leaves is demoted on the way, and has no use for a worker's certificate.
        guard !leaveProcedure.isResigning, !isLeaving, let due = try? RenewalDue.decode(frame.body) else { return }
        if channel is Peer { links.noteClock(of: channel.node, due.time) }
        renewalChannel = channel
        stepRenewal(.due(due))
    }

    func receiveRenewed(_ frame: FramedMessage, from channel: ChannelEnd) {
        guard let renewed = try? Renewed.decode(wiping: frame.body), !leaveProcedure.isResigning, !isLeaving else {
            return
        }
        renewalChannel = channel
        stepRenewal(.answered(renewed))
    }

    /// Asks for a certificate in place of a session, which a manager whose own certificate has expired does not get.
    func offerRenewal(over channel: ChannelEnd) {
        renewalChannel = channel
        stepRenewal(.due(RenewalDue { $0.due = true }))
    }

    private func stepRenewal(_ event: Renewal.Event) {
        guard !isStopped else { return }
        for effect in renewal.step(event, holder, at: parts.environment.time.wallClock) {
            switch effect {
            case .store(let change):
                writer.changeKeyring(change) { [weak self] in self?.stepRenewal(.stored(error: $0.map { "\($0)" })) }
            case .send(let renew): renewalChannel?.sendFrame(.renew, renew.encoded())
            case .renewed:
                let body = identity.certificateBody
                let life = body.notAfter - min(body.notAfter, body.issuedAt)
                parts.logger.info("this node's certificate was renewed", ["valid": roughSpan(seconds: life)])
                followRole()
                if !hasSession { restartSession() }
            case .declined(let why):
                if !why.isEmpty { parts.logger.warning("this node's certificate was not renewed: \(why)") }
                if !hasSession { restartSession() }
            }
        }
    }

    /// A message that this node's certificate is overdue, with the reason; `nil`: it is not overdue.
    var overdueCertificate: String? {
        let body = identity.certificateBody
        guard
            let state = Renewals.lateness(
                start: body.issuedAt, end: body.notAfter, at: parts.environment.time.wallClock)
        else { return nil }
        let why =
            clockWarnings.first
            ?? (!renewal.problem.isEmpty
                ? renewal.problem : hasSession ? "the leader has not renewed it" : "it has no leader: \(whyLeaderless)")
        return "this node: \(state): \(why)"
    }

    /// One sentence for each manager whose clock differs from this node's.
    var clockWarnings: [String] {
        identity.managers.compactMap { manager in
            guard manager.nodeID == heardLeader || !isManager else { return nil }
            return links.clockSkew(of: manager.nodeID).map {
                ClockSkew.sentence(-$0, of: identity.name, against: manager.shownName)
            }
        }
    }

    /// Logs an overdue certificate once an hour, but not in the seconds that a renewal takes after a start.
    func logOverdueCertificate() {
        let now = parts.environment.time.now
        guard let warning = overdueCertificate else { return overdueLogDue = nil }
        let due = overdueLogDue ?? now + .seconds(5)
        overdueLogDue = now < due ? due : now + .seconds(3600)
        if now >= due { parts.logger.warning(warning) }
    }
}

// MARK: - The node's role

/// How far a running node is with following a certificate of another role. Its agent and its tasks go on throughout.
///
///     none ──▶ stopping the manager ──▶ removing its log ──▶ recording the role ──▶ opening a new log ──▶ none
///
/// Each action follows from the keyring and the identity, so a failed one is simply taken again.
enum RoleChange {
    case none
    /// - Parameter then: the node itself is stopping, and waits for this.
    case stopping(then: (() -> Void)?)
    case writing
}

extension LocalNode {
    func followRole() {
        guard !isStopped, !isLeaving, case .none = roleChange else { return }
        if identity.isRoleOutdated(by: holder.keyring) {
            if let manager { stopFormerManager(manager) } else { discardFormerLog() }
        } else if identity.member != .none, manager == nil {
            startNewManager()
        }
    }

    private func stopFormerManager(_ former: Manager) {
        roleChange = .stopping(then: nil)
        manager = nil
        openers.take()?.stopOpeners()
        hostKeys.memory?.forgetKey()
        former.handOverAutomaticBackup()
        former.stopManager { [self] in
            guard case .stopping(let then) = roleChange else { preconditionFailure("a role change is out of step") }
            withExtendedLifetime(former) { roleChange = .none }
            then?()
            followRole()
        }
        former.dismissClients()
        links.resetLinks()
        restartSession()
    }

    private func discardFormerLog() {
        roleChange = .writing
        let keyring = holder.keyring
        writer.discardLog { [self] error in
            guard error == nil else { return roleChange = .none }
            let former = identity
            holder.identity.adoptRole(of: keyring)
            writer.saveIdentity { [self] error in
                roleChange = .none
                // A new log must not exist while the identity on disk says that it is the former role's.
                guard error == nil else { return holder.identity.member = former.member }
                if identity.member == .none {
                    parts.logger.info("this node is a worker now; its log and keys are gone")
                }
                followRole()
            }
        }
    }

    private func startNewManager() {
        let manager: Manager
        do throws(Failure) { manager = try openManager() } catch {
            if promotionFailure != error.message {
                parts.logger.error("this node can't be a manager yet: \(error.message)")
            }
            promotionFailure = error.message
            return
        }
        roleChange = .writing
        promotionFailure = nil
        holder.identity.hasLog = true
        writer.saveIdentity { [self] error in
            guard error == nil, !isStopped, !isLeaving, !identity.isRoleOutdated(by: holder.keyring) else {
                return manager.stopManager { [self] in withExtendedLifetime(manager) { roleChange = .none } }
            }
            roleChange = .none
            links.resetLinks()
            restartSession()
            self.manager = manager
            manager.startManager()
            parts.logger.info("this node is a manager now", ["member": "\(identity.member)"])
        }
    }
}
