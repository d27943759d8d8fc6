import Model

extension ReplicatedStore {
    /// The duty for a service at its current revision, or for the remaining tasks of a removed service.
    package func duty(_ kind: Duty.Kind, for service: ServiceID) -> Duty {
        Duty(kind, service, services[service]?.meta?.specRevision)
    }

    /// The duty of sending a node its assignment. The duty changes when a spec arrives on the node or leaves it.
    package func duty(sendingTo node: NodeID) -> Duty {
        let specs = Set(
            tasks(on: node).filter { $0.desired <= .running }.map { $0.serviceID.low ^ $0.serviceRevision.rawValue })
        return Duty(.sending, node, Revision(specs.reduce(0, &+)))
    }

    /// Whether the duty's object still exists unchanged.
    package func hasWork(for duty: Duty) -> Bool {
        guard duty.object != .none else { return true }
        switch duty.kind {
        case .listening: return nodes[duty.node] != nil
        case .sending: return nodes[duty.node] != nil && duty == self.duty(sendingTo: duty.node)
        case .planning, .assigning, .running, .saving:
            let tasks = tasks(of: duty.service)
            if duty == self.duty(duty.kind, for: duty.service) {
                return services[duty.service] != nil || !tasks.isEmpty
            }
            guard duty.kind != .planning else { return false }
            return tasks.contains { $0.serviceRevision == duty.revision && (duty.kind == .saving || $0.isAlive) }
        }
    }

    /// The skipped saving duties that still apply: while there is one, the whole state can't be saved.
    package func skippedSavingDuties(_ caution: Caution) -> [Duty] {
        caution.omitted.filter { $0.kind == .saving && hasWork(for: $0) }
    }
}

extension Caution {
    /// A sentence for each duty that is omitted and, as far as `store` shows, still has work. A worker has no store.
    package func notices(of daemon: String, _ store: ReplicatedStore?) -> [String] {
        omitted.filter { store?.hasWork(for: $0) ?? true }.map { duty in
            duty.notice(of: daemon, naming: store?.service(duty.service)?.name ?? store?.node(duty.node)?.name)
        }
    }
}
