import Model
import Queries
import Store
import Wire

// A proxy such as Traefik sends requests straight to tasks' addresses, and asks only every few seconds which tasks exist. If
// a task stopped at once, requests would fail until the proxy asked again. So such a task gets a *drain time*: the proxy
// is told that the task is gone, but its agent lets it serve on for that time.

extension Orchestrator {
    /// Gives a drain time to the tasks that the changes from `firstChange` on ask to stop, if another task stays to serve.
    /// Without one the proxy has no route anyway, and a drain would only delay the successor.
    mutating func drainStoppedTasks(of service: Service, from firstChange: Int) {
        let stops = (firstChange..<plan.changes.count).filter { plan.changes[$0].desired > .running }
        guard !stops.isEmpty, let spec = service.spec else { return }
        let time = spec.statedDrainMilliseconds ?? proxyDrainMilliseconds(spec)
        guard time > 0 else { return }
        let stopped = Set(stops.map { plan.changes[$0].id })
        let serving = Set(view.store.tasks(of: service.id).filter(view.mayServe).map(\.id))
        guard !serving.isSubset(of: stopped) else { return }
        for index in stops where serving.contains(plan.changes[index].id) {
            plan.changes[index].drainMilliseconds = time
        }
    }

    /// The drain time of a service that states none. It has one only if its labels are for Traefik or Caddy, and a
    /// proxy exists.
    private mutating func proxyDrainMilliseconds(_ spec: ServiceSpec) -> UInt64 {
        let keys = spec.labels.pairs.map(\.key)
        let isOfTraefik =
            keys.contains { $0.hasPrefix("traefik.") } && spec.labels["traefik.enable"]?.lowercased() != "false"
        let isOfCaddy = keys.contains { $0 == "caddy" || $0.hasPrefix("caddy.") || $0.hasPrefix("caddy_") }
        // A port in host mode has no other task behind it. Such a service is mostly the proxy itself, with its dashboard.
        guard isOfTraefik || isOfCaddy, let task = spec.task, !task.ports.contains(where: \.isHostMode) else {
            return 0
        }
        if hasProxy == nil { hasProxy = view.store.services.contains { $0.1.usesGateway } }
        return hasProxy != true ? 0 : isOfCaddy ? PlanLimits.caddyDrainMilliseconds : PlanLimits.drainMilliseconds
    }
}

extension Service {
    fileprivate var usesGateway: Bool {
        guard let spec, let task = spec.task else { return false }
        return task.usesGateway
    }
}
