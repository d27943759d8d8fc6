import Meanings
import Model

/// A node's part in the cluster's networks: its links, rules, names and published ports. On the loop's thread.
package protocol TaskNetworks: AnyObject {
    var description: NodeNetwork { get }
    /// The problems of `description`, with their codes.
    var faults: [Fault] { get }

    /// Takes over what an earlier daemon has made, and calls `changed` whenever `description` changes.
    ///
    /// - Parameter tasks: those of the earlier daemon that still run.
    func startNetworks(of node: NodeID, tasks: [NetworkedTask], changed: @escaping () -> Void)

    /// The rows of one assignment.
    func takeRows(_ rows: [NetworkRow], beginsSession: Bool)

    /// Calls `done`, in a later turn, once the host follows all rows so far; never if that fails.
    func awaitRows(done: @escaping () -> Void)

    /// All tasks of this node that are prepared and have not ended.
    func followTasks(_ tasks: [NetworkedTask])

    /// Calls `done`, in a later turn, once the program of a task that `followTasks` has named can start.
    func connectTask(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void)

    /// Finds one of `ports` that another program holds on this host. May call `done` inside the call.
    ///
    /// - Parameter predecessor: the program of a task that will have ended before the ports are needed.
    func findTakenPort(among ports: [PortConfig], besides predecessor: Int32?, done: @escaping (Fault?) -> Void)

    /// The path of the network namespace that `connectTask` makes for a host program.
    func namespace(of task: TaskID) -> String

    /// Tries the paths to `peers` now, and calls `done` in a later turn.
    ///
    /// - Parameter peers: they are checked at the same time; none: those that this node shares a network or a port with.
    func checkPaths(among peers: [NetworkPeer], done: @escaping (PathReport) -> Void)

    /// Removes everything from the host; all tasks have ended. Nothing is called after this.
    func leaveNetworks(done: @escaping () -> Void)

    /// The daemon ends, and traffic goes on without it. Nothing is called after this.
    func shutDown()
}
