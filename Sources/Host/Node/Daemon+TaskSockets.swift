import Managing
import Model
import Platform
import Store
import Transport

// A task that acts as a user gets a socket of its own, which only its gateway's keeper can reach. A request could name
// any task, so the socket alone says who asks.

extension Daemon: TaskSockets {
    /// Only on a manager, so that a worker gains no right.
    package func actsAsUser(_ task: TaskID, of service: ServiceID) -> Bool? {
        guard let store = servingManager?.store else { return false }
        return store.task(task) == nil ? nil : store.user(of: service) != nil
    }

    package func openSocket(at path: String, for task: TaskID, of service: ServiceID) throws(SystemError) {
        closeSocket(of: task)
        taskSockets[task] = try environment.sockets.listen(.unix(path: path), ListenOptions(mode: 0o600)) {
            [weak self] in
            guard let self, let peer = acceptClient($0, on: .task) else { return }
            guard let manager = servingManager else { return peer.closeChannel(notManager) }
            manager.visits.beginVisit(of: peer, from: service) { [weak manager] in
                FrameRouter(manager: manager).routeFrame($0, from: $1)
            }
        }
    }

    package func closeSocket(of task: TaskID) { taskSockets.removeValue(forKey: task)?.close() }
}
