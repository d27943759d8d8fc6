import Linearizability
import Model
import Wire

/// A client that reads the users' secrets one at a time, at any manager, and records the answers in the history.
final class SimulatedReader {
    private unowned let cluster: ClusterSimulation
    private let number: Int

    init(_ cluster: ClusterSimulation, _ number: Int) {
        self.cluster = cluster
        self.number = number
    }

    private var world: SimulatedWorld { cluster.world }

    func planRead() { world.plan(after: 10_000 + world.below(cluster.thinking)) { [self] in readSecret() } }

    private func readSecret() {
        // Mostly a secret that is still changing, occasionally a removed one.
        let names = cluster.users.flatMap { $0.named.suffix(6) }
        guard !names.isEmpty, let process = world.pick(cluster.managers).clientProcess() else { return planRead() }
        let name = world.pick(names)
        var request = Request()
        request.id = RequestID(random: &world.random)
        request.timeoutMilliseconds = 5000
        request.operation = .listSecrets(ListObjects { $0.references = [name] })
        let ticket = cluster.history.recordRequest(name, client: number, .read)
        _ = SimulatedClient(process, socket: SimulatedNode.socket, request) { [self] answer in
            cluster.history.recordAnswer(ticket, Self.historyAnswer(answer))
            planRead()
        }
    }

    private static func historyAnswer(_ answer: SimulatedClient.Answer) -> History.Answer {
        switch answer {
        case .success(let reply):
            guard case .secrets(let list)? = reply.result, let shown = list.secrets.first else { return .unknown }
            return .present(
                version: shown.secret?.newest?.number ?? 0, revision: shown.secret?.meta?.specRevision.rawValue ?? 0)
        case .failure(let failure): return failure.code == .notFound ? .absent : .unknown
        }
    }
}
