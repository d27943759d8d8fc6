import CommandLine
import Glibc
import Model

extension Session {
    /// The deadline for waiting for the tasks of removed services: `--timeout` from now.
    func removalLimit() throws(Failure) -> ContinuousClock.Instant {
        ContinuousClock.now + (try duration("timeout") ?? .seconds(30))
    }

    /// Requests a removal. If only tasks of removed services still use the object, waits for them to end.
    ///
    /// - Returns: the entry that removed the object.
    /// - Throws: the daemon's refusal: at once when a service that exists uses the object, else at `limit`.
    @discardableResult
    func removeWhenUnused(_ operation: Operation, until limit: ContinuousClock.Instant) throws(Failure) -> Index {
        do throws(Failure) {
            return try askDaemon(operation).index
        } catch {
            guard error.code == .conflict, try !hasService(of: awaitLastTasks(before: operation, until: limit)) else {
                throw error
            }
            return try askDaemon(operation).index
        }
    }

    /// Waits while only the tasks of removed services use the object of a removal.
    ///
    /// - Returns: the services that still use it, because one of them exists or the time is over.
    func awaitLastTasks(before operation: Operation, until limit: ContinuousClock.Instant) throws(Failure) -> [String] {
        var isAnnounced = false
        // Polls with reads: each refused removal would add an entry to the log.
        while true {
            let users = try servicesUsing(operation)
            guard !users.isEmpty, ContinuousClock.now < limit, !hasService(of: users) else { return users }
            if !isAnnounced { printNote("Waiting for the tasks of \(users.joined(separator: ", ")) to end") }
            isAnnounced = true
            usleep(100_000)
        }
    }

    /// Whether one of the services or grants exists, rather than only its last tasks.
    func hasService(of names: [String]) -> Bool {
        names.contains { name in
            Workload(storedName: name).kind != .grant
                ? (try? ServiceCommands.findService(name, self)) != nil
                : (try? GrantCommands.findGrant(name, self)) != nil
        }
    }

    /// Waits briefly until the removed secrets can't be decrypted from any manager's disk, and warns about the managers
    /// where they still can.
    ///
    /// - Parameter index: the entry of the last removal; zero: no secret was removed.
    func awaitPurge(through index: Index) {
        guard index != .zero, !parsed.has("detach") else { return }
        printWarning(Self.purgeWarning(behind: awaitMembers { $0.purged < index }))
    }

    /// - Parameter members: the managers that have not purged their disks; `nil`: not known.
    /// - Returns: empty if there is nothing to warn about.
    static func purgeWarning(behind members: [MemberStatus]?) -> String {
        guard members?.isEmpty != true else { return "" }
        let disks = members.map { "can still be opened from the disks of \($0.names)" }
        return "the removed data \(disks ?? "may still be on the managers' disks"); each manager erases it as "
            + "soon as it can, and conclave status shows the progress"
    }

    /// The names of the services that use the object that `operation` removes.
    private func servicesUsing(_ operation: Operation) throws(Failure) -> [String] {
        switch operation {
        case .deleteSecret(let delete): return try SecretRemoval.users(of: delete.reference, self)
        case .replaceSecret(let retire): return try SecretRemoval.users(of: retire.reference, self)
        case .deleteConfig(let delete): return try ConfigCommands.findConfig(delete.reference, self).services
        case .deleteNetwork(let delete):
            let shown = try NetworkCommands.findNetwork(delete.reference, self)
            // The reply lists only existing services, so this placeholder, which is not a valid service name, stands
            // for the rest.
            return shown.services.isEmpty && shown.tasks > 0 ? ["former services"] : shown.services
        default: return []
        }
    }
}
