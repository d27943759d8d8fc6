import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// Warnings about updates and rollbacks that won't have the effect that their author probably expects.
//
// Examples are a start-first service without room for a second task, a template in a field that is never filled, and a
// rollback of a service that leaves its secrets at their new versions.

extension Caveats {
    func updateCaveats(_ service: Service) -> [String] {
        guard service.kind == .service else { return [] }
        return [roomCaveat(service), spreadCaveat(service), templateCaveat(service)].compactMap(\.self)
            + rollbackCaveats(service)
    }

    /// Warns if the suitable nodes have no room for one task beyond the replicas, which a start-first update needs.
    private func roomCaveat(_ service: Service) -> String? {
        guard let spec = service.spec, spec.startsFirst, let task = spec.task else { return nil }
        let nodes = store.nodes.compactMap { _, node in
            node.takesTasks && node.hasRunner(for: task) && task.allows(node) ? node : nil
        }
        let hasHostPort = task.ports.contains { $0.isHostMode && $0.published != 0 }
        let limit = hasHostPort ? 1 : spec.global == nil ? task.placement?.maxReplicas ?? 0 : 0
        let rooms = nodes.map { node -> UInt64 in
            let wanted = task.reservations ?? Resources()
            return min(
                limit == 0 ? StoreLimits.replicas + 1 : min(limit, StoreLimits.replicas + 1),
                wanted.cpuNano == 0 ? .max : (node.description?.cpuNano ?? 0) / wanted.cpuNano,
                wanted.memoryBytes == 0 ? .max : (node.description?.memoryBytes ?? 0) / wanted.memoryBytes)
        }
        let isFull = spec.replicated.map { $0.replicas > 0 && rooms.reduce(0, +) <= $0.replicas } ?? rooms.contains(1)
        guard isFull, !nodes.isEmpty else { return nil }
        let cause = hasHostPort ? "its host port" : limit > 0 ? "its limit of replicas per node" : "its reservations"
        return "service \(service.name) is start-first, but because of \(cause) no node has room for a new task beside "
            + "an old one, so its updates will pause; use stop-first, or make room"
    }

    /// Warns that changed placement preferences move no task. As in Swarm, they only guide new tasks.
    private func spreadCaveat(_ service: Service) -> String? {
        guard let task = service.spec?.task, let old = service.previousSpec?.task, task.isEqualButPlacement(old),
            task.placement?.spread ?? [] != old.placement?.spread ?? [], service.spec?.replicated?.replicas ?? 0 > 1
        else { return nil }
        return "the placement preferences of service \(service.name) apply only to new tasks; "
            + "to replace them: conclave service update --force \(service.name)"
    }

    /// Only variables and templates are filled with values. Anywhere else the template's text itself would be used as
    /// the password.
    private func templateCaveat(_ service: Service) -> String? {
        guard let program = service.spec?.task?.program else { return nil }
        let labels = service.spec?.labels.pairs ?? []
        let fields = [
            ("command", program.command + program.arguments), ("health check", program.health?.test ?? []),
            ("labels", (labels + (service.spec?.task?.container?.labels.pairs ?? [])).map(\.value)),
        ]
        return fields.first { $0.1.contains { TemplateRules.namesValue(in: $0.utf8) } }.map {
            "no template is read in the \($0.0) of service \(service.name), so {{secret …}} stays there as plain text; "
                + "put it into a variable, or into a config with template_driver: golang"
        }
    }

    func templateCaveat(ofConfig config: Config) -> String? {
        guard let version = config.versions.last, version.created == config.meta?.updated, version.template == nil,
            TemplateRules.namesValue(in: version.data)
        else { return nil }
        return "config \(config.name) is not a template, so {{secret …}} stays there as plain text; "
            + "create it with --template-driver golang, or give it template_driver: golang in its stack file"
    }

    /// Warns if a rollback that has just begun leads to a spec that never worked, or undoes only a part of a stack's
    /// deploy.
    private func rollbackCaveats(_ service: Service) -> [String] {
        guard let status = service.updateStatus, status.state == .rollbackStarted,
            status.started == service.meta?.updated
        else { return [] }
        var lines: [String] = []
        if service.isUnproven {
            lines.append(
                "service \(service.name) is rolled back to a spec that has never worked, and its tasks are stopped")
        }
        let stack = service.meta?.stack ?? ""
        guard store.deployedChanges[CompositeKey(stack, service.id.description)]?.spec?.task == service.spec?.task
        else { return lines }
        let sources = Set((service.spec?.task).references.filter { $0.pin == 0 }.map(\.source))
        let files = StackRollback(of: stack, in: store).files.filter { sources.contains($0.source) }
        guard !files.isEmpty else { return lines }
        return lines + [
            "\(Names.list(files.map { "\($0.source.kind) \($0.name)" })) changed in the same deploy as service "
                + "\(service.name), and \(files.count == 1 ? "stays" : "stay") new; to roll back everything: "
                + "conclave stack rollback \(stack)"
        ]
    }

    /// Lists the objects that a rollback of a stack has left unchanged.
    package func text(afterRollbackOf stack: String) -> String {
        StackRollback(of: stack, in: store).kept.prefix(20).joined(separator: "\n")
    }
}

extension TemplateRules {
    /// Whether a text has an action that begins with `secret` or `config` and a quoted name.
    static func namesValue(in text: some Collection<UInt8>) -> Bool {
        var rest = text[...]
        while let open = rest.firstIndex(of: UInt8(ascii: "{")) {
            rest = rest[open...].dropFirst()
            guard rest.first == UInt8(ascii: "{") else { continue }
            let action = rest.dropFirst().prefix(32).drop { " -".utf8.contains($0) }
            if ["secret \"", "config \""].contains(where: { action.starts(with: $0.utf8) }) { return true }
        }
        return false
    }
}
