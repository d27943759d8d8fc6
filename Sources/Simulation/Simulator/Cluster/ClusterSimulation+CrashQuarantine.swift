import Adversaries
import Model
import Node
import Store

// MARK: - An undiscovered bug

extension ClusterSimulation {
    /// Makes every daemon crash at one kind of work item for one service, or for the worker that runs this service.
    ///
    /// The crashes must stop by themselves and `status` must say why. The service can then be removed, harming no user.
    package func survive(faultIn kind: WorkItem.Kind) throws(Failure) {
        thinking = kind == .saving ? 1_000_000 : 4_000_000
        load = .updates
        try startCluster("--fault \(kind.rawValue) --seed \(seed)")
        let worker = workers[0]
        var spec = ServiceSpec()
        spec.name = "fatal"
        spec.task = TaskSpec()
        spec.global = GlobalMode()
        spec.task?.program = make { $0.command = ["/bin/service"] }
        spec.task?.placement = make { $0.constraints = ["node.hostname==\(worker.host.name)"] }
        try awaitReply(managers[0], .putService(make { $0.spec = spec }))
        try advanceSeconds(1)
        guard let service = try? managers[0].daemon?.store?.findService(spec.name).id,
            let node = worker.daemon?.inspectedNode
        else {
            throw failure("the service is not there")
        }
        world.isFatal = { $0.kind == kind && ($0.service == service && $0.revision != .zero || $0.node == node) }
        // Each spec that is sent to a node makes that node's work item a different one.
        if kind == .sending { for user in users { user.isEnding = true } }
        for node in managers + [worker] { node.kill() }
        for node in managers + [worker] { boot(node) }
        try awaitLastCrash()

        let asked = kind == .running ? worker : managers[0]
        guard case .status(let status)? = try awaitReply(asked, .getStatus(GetStatus())).result, !status.careful.isEmpty
        else {
            throw failure("the status of \(asked.host.name) says nothing of \(crashes) crashes")
        }
        for notice in status.careful { noteInStory(notice) }
        if kind == .sending || kind == .listening { world.isFatal = { _ in false } }
        try awaitReply(managers[0], .deleteService(make { $0.reference = spec.name }))
        // A rejected worker comes back after a clean restart of the managers.
        if kind == .listening { try restartAll() }
        try settle()
    }

    private func awaitLastCrash() throws(Failure) {
        var last = (crashes: 0, at: world.now)
        try advance(
            for: 180,
            until: {
                if crashes > last.crashes { last = (crashes, world.now) }
                return crashes >= CrashQuarantine.crashes && world.now > last.at + 12_000_000
            }, else: { "the crashes do not stop: \(crashes) so far" })
    }
}
