import Bytes
import Meanings
import Model
import Networking
import Platform
import Wire

/// A daemon's networks without a kernel: the real view and plan, which the checks read.
final class SimulatedNetworks: TaskNetworks {
    let faults: [Fault] = []
    let description: NodeNetwork
    private let process: SimulatedProcess
    private(set) var node = NodeID.none
    private var view = NetworkView()
    private var tasks: [NetworkedTask] = []

    init(_ process: SimulatedProcess) {
        self.process = process
        description = NodeNetwork {
            $0.publicKey = Bytes([UInt8](repeating: UInt8(process.host.index + 1), count: 32))
            $0.port = 7377
            // The first subnet that the cluster would choose.
            $0.routes = ["10.192.0.0/24 eth0"]
        }
    }

    var plan: NetworkPlan {
        var circumstances = NetworkPlan.Circumstances()
        circumstances.time = process.time.wallClock
        return NetworkPlan(view, tasks, node: node, own: description, circumstances)
    }

    func startNetworks(of node: NodeID, tasks: [NetworkedTask], changed: @escaping () -> Void) {
        self.node = node
        self.tasks = tasks
    }

    func takeRows(_ rows: [NetworkRow], beginsSession: Bool) {
        view.takeRows(rows, beginsSession: beginsSession, at: process.time.wallClock)
    }

    func awaitRows(done: @escaping () -> Void) { process.time.after(.milliseconds(20), done) }
    func followTasks(_ tasks: [NetworkedTask]) { self.tasks = tasks }

    func connectTask(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        process.time.after(.milliseconds(20)) { done(.success(())) }
    }

    func checkPaths(among peers: [NetworkPeer], done: @escaping (PathReport) -> Void) {
        process.time.after(.milliseconds(20)) { done(PathReport()) }
    }

    func findTakenPort(among ports: [PortConfig], besides predecessor: Int32?, done: @escaping (Fault?) -> Void) {
        done(nil)
    }

    func namespace(of task: TaskID) -> String { "" }
    func leaveNetworks(done: @escaping () -> Void) { done() }
    func shutDown() {}
}
