import Bytes
import Meanings
import Model
import Queries
import SharedRules
import Store

/// Builds the warnings that accompany a successful command.
///
/// A command can be valid and still not do what its author expects: for example, no node meets a new service's
/// constraints. Refusing it would be wrong, since the node may join later. So the command succeeds, and its reply
/// carries a *caveat*, one line that says what will happen and what to do. Caveats are derived from the store after the
/// command, and change nothing.
package struct Caveats {
    let store: ReplicatedStore
    let open: (Bytes, SecretID) -> SecretBox?

    /// - Parameters:
    ///   - store: with the command applied.
    ///   - open: opens an envelope of a secret, for the keys of a document.
    package init(_ store: ReplicatedStore, open: @escaping (Bytes, SecretID) -> SecretBox? = { _, _ in nil }) {
        self.store = store
        self.open = open
    }

    /// The warnings about the services and rollouts that a command has changed, one line each; at most ten.
    package func text(of changes: [Change]) -> String {
        guard changes.contains(where: { $0.object.kind != .secret }) || !store.programNames.isEmpty else {
            let lines = dataKeyCaveats(of: changes) + strayCaveats(of: changes) + lostRollbackCaveats(of: changes)
            return lines.prefix(10).joined(separator: "\n")
        }
        var seen: Set<Change.Object> = []
        let lines = changes.filter { seen.insert($0.object).inserted }.flatMap { change -> [String] in
            switch change.object {
            case .service(let id): store.services[id].map(workloadCaveats) ?? []
            case .network(let id): store.networks[id].map { networkCaveats($0, isNew: change.action == .created) } ?? []
            case .rollout(let id):
                store.rollouts[id].map {
                    signingKeyCaveats($0) + unnotifiedCaveats($0) + jointCaveats($0) + orderCaveats($0)
                        + documentCaveats($0)
                } ?? []
            case .node(let id): lockCaveats(ofNode: id) + homeCaveats(ofNode: id)
            case .config(let id): store.configs[id].flatMap(templateCaveat(ofConfig:)).map { [$0] } ?? []
            case .secret(let id): store.secrets[id].map { programCaveats($0, change) } ?? []
            case .cluster, .task: []
            }
        }
        let first =
            dataKeyCaveats(of: changes) + confinementCaveats(of: changes) + nameCaveats(of: changes)
            + strayCaveats(of: changes)
            + lostRollbackCaveats(of: changes)
        let last = jobCaveats(of: changes) + repeatedMigrationCaveats(of: changes) + stalePinCaveats(of: changes)
        return (first + lines + last).distinct.prefix(10).joined(separator: "\n")
    }

    private func workloadCaveats(_ service: Service) -> [String] {
        guard service.kind != .grant else { return grantCaveats(service) }
        let lists = [
            portCaveats(service), loginCaveats(service), volumeCaveats(service), updateCaveats(service),
            documentCaveats(service),
        ]
        let single = [
            holdCaveat(service), blindVerificationCaveat(service), crowdingCaveat(service),
            fatalSignalCaveat(service), constraintCaveat(service), stopCaveat(service),
        ]
        return Array(lists.joined()) + single.compactMap(\.self)
    }

    private func grantCaveats(_ grant: Service) -> [String] {
        let hasMembers = store.allNodes.contains(where: GrantNodes(grant).includes)
        return hasMembers ? [] : ["no node is in \(grant.workload) at present"]
    }

    private func stopCaveat(_ service: Service) -> String? {
        guard service.isStopped else { return nil }
        return
            "stack \(service.stack) is stopped, so this reaches its tasks only with: conclave stack start \(service.stack)"
    }

    /// Warns that an update won't start, because a migration that the service depends on has failed for good. The
    /// update only replaces the change that is held back, and waits for the same dependencies.
    private func holdCaveat(_ service: Service) -> String? {
        guard let hold = service.hold, hold.since == service.meta?.updated, hold.spec != nil,
            let first = service.spec?.dependencies.first(where: { dependency in
                store.service(named: dependency.service).map {
                    store.awaitedMigrations.hasFailedForGood($0, at: hold.since)
                } == true
            })
        else { return nil }
        return "\(service.workload) gets its new tasks only once \(first.conditionText); "
            + "to go on without that: conclave service update --no-deps \(service.name)"
    }

    /// Warns that no node meets the constraints. Without the warning, a global service would converge without a task,
    /// and an update could be rolled back before anybody has looked.
    private func constraintCaveat(_ service: Service) -> String? {
        guard let spec = service.spec?.task, spec.placement?.constraints.isEmpty == false,
            service.spec?.replicated?.replicas != 0, !store.nodes.contains(where: { _, node in spec.allows(node) })
        else { return nil }
        let unmet = spec.unmetConstraints(on: store.allNodes).prefix(3).joined(separator: "; ")
        return "no node meets the constraints of \(service.workload): \(unmet)"
    }

    /// Warns that a node has more tasks than a new limit of replicas per node. As in Swarm, the limit replaces no task.
    private func crowdingCaveat(_ service: Service) -> String? {
        guard let limit = service.spec?.task?.placement?.maxReplicas, limit > 0,
            limit != service.previousSpec?.task?.placement?.maxReplicas
        else { return nil }
        var counts: [NodeID: Int] = [:]
        for task in store.tasks(of: service.id)
        where task.isActive && task.nodeID != .none && service.isRun(by: task, task.status) {
            counts.addCount(1, of: task.nodeID)
        }
        guard let most = counts.values.max(), most > limit else { return nil }
        return
            "a node runs \(most) tasks of service \(service.name), and the limit of \(limit) applies only to new tasks; "
            + "to replace them: conclave service update --force \(service.name)"
    }

    /// Warns of an on-change signal that usually ends a program. Delivering the signal confirms a version, so a rollout
    /// would go on to the next task without waiting for this one's successor.
    private func fatalSignalCaveat(_ service: Service) -> String? {
        let fatal = ["TERM", "KILL"].map { SignalName.number($0) }
        let signals = (service.spec?.task).files.compactMap(\.reaction?.signal).filter { !$0.isEmpty }
        return signals.first { fatal.contains(SignalName.number($0)) }.map {
            "on-change=signal:\($0) may stop all tasks of service \(service.name) at once; on-change=restart replaces them in turn"
        }
    }

    /// Names the nodes that can't show new files to a verify command at their usual paths, where it would check the old
    /// ones.
    private func blindVerificationCaveat(_ service: Service) -> String? {
        guard let spec = service.spec?.task,
            Optional(spec).files.contains(where: {
                ![[], [Reaction.certificateCheck]].contains($0.reaction?.verify ?? [])
            })
        else { return nil }
        let blind = store.allNodes.filter { node in
            node.hasRunner(for: spec) && node.description?.showsStaged != true
                && spec.allows(node)
        }
        guard !blind.isEmpty else { return nil }
        return
            "on \(Names.list(blind.map(store.shownName))), the verify of service \(service.name) finds new files only in "
            + "$CONCLAVE_SECRETS and $CONCLAVE_CONFIGS before the task sees them; at their usual paths that needs "
            + "Linux 5.12, and for containers a runtime such as runc or crun"
    }

    /// Warns if a deploy changes a service together with files that it verifies. Its new tasks can't verify the files
    /// before their programs start.
    private func jointCaveats(_ rollout: Rollout) -> [String] {
        guard rollout.state == .running else { return [] }
        let names = rollout.steps.flatMap { step in
            step.deployed.compactMap { store.services[$0.serviceID] }.filter { service in
                service.meta?.specRevision == rollout.attempt
                    && store.templateUse.reactingFiles(of: service.spec?.task, following: [step.source]).contains {
                        $0.reaction?.verify.isEmpty == false
                    }
            }.map(\.name)
        }
        guard !names.isEmpty else { return [] }
        return [
            "the new tasks of \(Names.list(Set(names).sorted())) start with the changed files, and verify them only "
                + "afterwards; to have files verified before a program sees them, deploy them before the services"
        ]
    }

    /// Warns of workloads that are not told of a new value while the old one will stop working, and says what becomes
    /// of it.
    private func unnotifiedCaveats(_ rollout: Rollout) -> [String] {
        guard rollout.state.isForward, rollout.state != .paused else { return [] }
        return rollout.steps.compactMap { step in
            // An old value needs a warning only if it will be retired or will expire.
            guard step.to != step.from, let secret = store.secrets[step.secretID],
                secret.hasCredential(step.from) || secret[version: step.from]?.expires ?? .zero != .zero
            else { return nil }
            let (noun, names) = Set(store.credentialNeeds.unnotifiedTasks(of: step.source).map(\.workload)).sorted()
                .nounAndNames
            guard !names.isEmpty else { return nil }
            let fate =
                if !secret.hasCredential(step.from) {
                    "a program that does not read its file again keeps the old value, which expires"
                } else if let end = secret[version: step.from]?.obtained?.expires.unlessZero {
                    "a program that does not read its file again loses its login on \(end.wholeSecondsText)"
                } else if rollout.spec?.keepsForUnnotified != false {
                    "the old credential stays valid until those tasks are restarted; with --overlap it is retired anyway"
                } else {
                    "the old credential stays until each task has opened the new file, as far as its node can tell"
                }
            return "no on-change action notifies \(noun) \(Names.list(names)) "
                + "of the new \(step.name): \(fate)"
        }
    }
}
