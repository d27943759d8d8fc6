import Model

/// The daemon's sockets for tasks that act as users.
package protocol TaskSockets: AnyObject {
    /// Whether a new task of the service gets a user's role on this node; `nil`: this manager's copy of the
    /// store is too far behind to tell.
    func actsAsUser(_ task: TaskID, of service: ServiceID) -> Bool?
    func openSocket(at path: String, for task: TaskID, of service: ServiceID) throws(SystemError)
    func closeSocket(of task: TaskID)
}
