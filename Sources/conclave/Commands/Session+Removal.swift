import Glibc
import Model

extension Session {
    /// The deadline for waiting for the tasks of removed services: `--timeout` from now.
    func removalLimit() throws(Failure) -> ContinuousClock.Instant {
        ContinuousClock.now + (try duration("timeout") ?? .seconds(30))
    }

    /// Requests a removal. If only tasks of removed services still use the secret or config, waits for them to end.
    ///
    /// - Throws: the daemon's refusal: at once when a service that exists uses the object, else at `limit`.
    func removeWhenUnused(_ operation: Operation, until limit: ContinuousClock.Instant) throws(Failure) {
        do throws(Failure) {
            _ = try askDaemon(operation)
        } catch {
            guard error.code == .conflict else { throw error }
            var isTold = false
            // Polls with reads: each refused removal would add an entry to the log.
            while ContinuousClock.now < limit, case let users = try servicesUsing(operation), !users.isEmpty {
                if users.contains(where: { (try? ServiceCommands.findService($0, self)) != nil }) { throw error }
                if !isTold { printNote("Waiting for the tasks of \(users.joined(separator: ", ")) to end") }
                isTold = true
                usleep(100_000)
            }
            _ = try askDaemon(operation)
        }
    }

    /// The names of the services that use the object that `operation` removes.
    private func servicesUsing(_ operation: Operation) throws(Failure) -> [String] {
        switch operation {
        case .deleteSecret(let delete): return try SecretCommands.findSecret(delete.reference, self).services
        case .deleteConfig(let delete): return try ConfigCommands.findConfig(delete.reference, self).services
        default: return []
        }
    }
}
