import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// MARK: - What a user is shown

extension Rights {
    /// How much of a stack's objects a user gets.
    enum Detail: Comparable {
        /// Names, numbers, times and states; no free text, since masking it would be no boundary.
        case states
        /// Also the texts of errors.
        case errors
        case whole
    }

    func detail(of stack: String) -> Detail {
        has(.deploy, on: stack) ? .whole : readsLogs(of: stack) ? .errors : .states
    }

    /// The labels that a filter may test: only those that are shown.
    func labels(of object: some Versioned, _ labels: StringMap?) -> StringMap? {
        detail(of: object.stack) == .whole ? labels : labels?.ofStack
    }

    func labels(of service: Service) -> StringMap? {
        detail(of: service.stack) == .whole ? service.spec?.labels : service.spec?.discovered.labels
    }

    /// Cuts the rows of a list, which has only objects that the user sees.
    func cut(_ answer: Answer?) -> Answer? {
        switch answer {
        case .nodes(let list):
            .nodes(
                NodeList {
                    $0.nodes = list.nodes.map(\.discovered)
                    $0.asked = list.asked
                })
        case .services(let list): .services(ServiceList { $0.services = list.services.map(cut) })
        case .tasks(let list): .tasks(TaskList { $0.tasks = list.tasks.map(cut) })
        case .secrets(let list): .secrets(SecretList { $0.secrets = list.secrets.map(cut) })
        case .configs(let list): .configs(ConfigList { $0.configs = list.configs.map(cut) })
        case .networks(let list): .networks(NetworkList { $0.networks = list.networks.map(cut) })
        case .rollouts(let list): .rollouts(RolloutList { $0.rollouts = list.rollouts.map(cut) })
        case .volumes(let list): .volumes(VolumeList { $0.volumes = list.volumes.map(cut) })
        // These were made for the user.
        case .stacks, .report: answer
        case .status, .events, .preview, .token, .joined, .folder, .audit, .users, .readers, nil: nil
        }
    }

    private func cut(_ shown: ShownService) -> ShownService {
        let detail = detail(of: shown.service?.stack ?? "")
        guard detail == .whole else { return shown.viewed(detail) }
        var cut = shown
        if let fault = shown.holdReason?.fault, usesGuardedSecret(shown.service?.stack ?? "") {
            cut.holdReason?.fault = fault.viewed(.errors)
        }
        return cut
    }

    /// The reason for a hold may then have the output of a driver whose seed the stack is not allowed.
    private func usesGuardedSecret(_ stack: String) -> Bool {
        store.services(in: stack).flatMap { [$0.spec, $0.hold?.spec] }.flatMap { ($0?.task).references }.contains {
            (store.versioned($0.source) as? Secret).flatMap { store.guardReason(of: store.head(of: $0)) } != nil
        }
    }

    private func cut(_ shown: ShownTask) -> ShownTask {
        let detail = detail(of: store.stack(of: shown.task?.serviceID ?? .none))
        return detail == .whole ? shown : shown.viewed(detail)
    }

    private func cut(_ shown: ShownSecret) -> ShownSecret {
        guard let secret = shown.secret else { return ShownSecret() }
        var cut = ShownSecret()
        let detail = detail(of: secret.stack)
        if detail == .whole {
            cut = shown
            // A driver may quote a seed that the stack is not allowed.
            if store.guardReason(of: store.head(of: secret)) != nil { cut.secret = secret.withoutOutputs }
        } else {
            cut.secret = secret.viewed(detail)
            cut.current = shown.current
            cut.rollout = shown.rollout
            cut.holding = shown.holding
            cut.using = shown.using
        }
        cut.awaitsVerdict = shown.awaitsVerdict
        // A holder may be a service of another stack, also one that is removed.
        let savers = secret.versions.flatMap { $0.hook?.savedIn ?? [] }.map(\.service)
        let hasHiddenSaver = savers.contains { !sees(serviceOrTaskOf: $0) && !$0.hasPrefix("\(secret.stack)_") }
        if detail != .whole || hasHiddenSaver || shown.services.contains(where: { !sees(serviceOrTaskOf: $0) }) {
            cut.loginHolders = shown.loginHolders.map(\.withoutNames)
            for index in secret.versions.indices { cut.secret?.versions[index].hook?.savedIn = [] }
        }
        cut.services = shown.services.filter(sees(serviceOrTaskOf:))
        cut.seedOf = shown.seedOf.filter { name in store.secret(named: name).map { sees($0) } == true }
        cut.set = cut.set.filter { sees($0.source) }
        return cut
    }

    private func cut(_ shown: ShownConfig) -> ShownConfig {
        guard let config = shown.config else { return ShownConfig() }
        var cut = shown
        if detail(of: config.stack) != .whole { cut.config = config.viewed }
        cut.services = shown.services.filter(sees(serviceOrTaskOf:))
        cut.set = shown.set.filter { sees($0.source) }
        return cut
    }

    private func cut(_ shown: ShownNetwork) -> ShownNetwork {
        var cut = detail(of: shown.network?.meta?.stack ?? "") == .whole ? shown : shown.discovered
        cut.services = shown.services.filter(sees(serviceOrTaskOf:))
        return cut
    }

    private func cut(_ shown: ShownVolume) -> ShownVolume {
        var cut = ShownVolume {
            $0.name = shown.name
            $0.nodes = shown.nodes
        }
        cut.services = shown.services.filter(sees(serviceOrTaskOf:))
        cut.kept = shown.kept.filter { sees(taskNamed: $0.task) }
        cut.homes = shown.homes.filter { $0.service.isEmpty || has(.view, on: $0.stack) }
        if cut.services == shown.services { cut.obstacle = shown.obstacle }
        return cut
    }

    /// A rollout may span stacks, and its own message may mention a task of any of them.
    private func cut(_ shown: ShownRollout) -> ShownRollout {
        guard let rollout = shown.rollout else { return ShownRollout() }
        let objects = rollout.steps.compactMap { store.versioned($0.source) }
        var least = objects.flatMap { [$0.stack] + store.stacks(using: $0) }.map(detail).min() ?? .states
        if objects.contains(where: { ($0 as? Secret).flatMap { store.guardReason(of: store.head(of: $0)) } != nil }) {
            least = min(least, .errors)
        }
        func cut(_ troubles: [TaskTrouble]) -> [TaskTrouble] {
            troubles.filter { sees(taskNamed: $0.task) }.map { trouble in
                let stack = store.service(named: String(trouble.task.prefix { $0 != "." }))?.stack ?? ""
                var cut = TaskTrouble {
                    $0.task = trouble.task
                    $0.node = trouble.node
                }
                cut.fault = trouble.fault?.ofTask(detail(of: stack))
                return cut
            }
        }
        guard least != .whole else { return shown }
        var row = shown
        row.rollout = Rollout {
            $0.id = rollout.id
            $0.meta = rollout.meta
            $0.actor = rollout.actor
            $0.spec = rollout.spec
            $0.state = rollout.state
            $0.attempt = rollout.attempt
            $0.reachesAll = rollout.reachesAll
            $0.isAnnouncing = rollout.isAnnouncing
            $0.steps = rollout.steps.filter { sees($0.source) }.map { step in
                RolloutStep {
                    $0.source = step.source
                    $0.name = step.name
                    $0.from = step.from
                    $0.to = step.to
                }
            }
            $0.troubles = cut(rollout.troubles)
            $0.unreachable = cut(rollout.unreachable)
            $0.fault = rollout.fault?.viewed(least)
        }
        row.waiting = cut(shown.waiting)
        return row
    }

    // MARK: - Other answers

    /// `nil`: the user does not get the event.
    func cut(_ event: ClusterEvent) -> ClusterEvent? {
        guard event.type == "node" || has(.view, on: event.stack) && !["grant", "folder"].contains(event.type) else {
            return nil
        }
        var cut = event.discovered
        if event.type != "node" {
            cut.stack = event.stack
            cut.actor = event.actor
        }
        return cut
    }

    /// The changes about which a command's warnings may speak.
    func shown(of changes: [Change]) -> [Change] {
        changes.filter { change in
            guard case .rollout(let id) = change.object else { return has(.deploy, on: change.stack) }
            let objects = store.rollouts[id]?.steps.compactMap { store.versioned($0.source) } ?? []
            return objects.flatMap { [$0.stack] + store.stacks(using: $0) }.allSatisfy { has(.view, on: $0) }
        }
    }

    /// A rotation may reach the tasks of other stacks, which the preview of an operator must not name.
    package func cut(preview reply: Reply, of proposal: Proposal) -> Reply {
        if case .updateService(let update)? = proposal.command, !has(.deploy, on: store.stack(of: update.id)) {
            var cut = reply
            cut.warning = ""
            return cut
        }
        guard case .updateSecret(let update)? = proposal.command, case .preview(var preview)? = reply.result,
            store.secret(update.id).map({ store.stacks(using: $0).allSatisfy { has(.deploy, on: $0) } }) != true
        else { return reply }
        preview.tasks = preview.tasks.filter { sees(serviceNamed: $0.service) }
        return Reply {
            $0.index = reply.index
            $0.result = .preview(preview)
        }
    }

    package func cut(_ status: ClusterStatus) -> ClusterStatus {
        var cut = ClusterStatus()
        cut.nodeID = status.nodeID
        cut.clusterID = status.clusterID
        cut.name = status.name
        cut.role = status.role
        cut.leader = status.leader
        cut.level = status.level
        cut.version = status.version
        cut.address = status.address
        guard !permits.isEmpty else { return cut }
        cut.insecureRegistries = status.insecureRegistries
        cut.nodes = status.nodes
        cut.nodesReady = status.nodesReady
        cut.meta = status.meta
        cut.authority = status.authority.map { shown in ShownAuthority { $0.bundle = shown.bundle } }
        cut.settings = ClusterSpec { $0.name = status.settings?.name ?? "" }
        cut.members = status.members.map { member in
            MemberStatus {
                $0.member = member.member
                $0.nodeID = member.nodeID
                $0.name = member.name
                $0.address = member.address
                $0.voter = member.voter
                $0.leader = member.leader
                $0.reachable = member.reachable
                $0.level = member.level
                $0.version = member.version
            }
        }
        cut.addProblems(status.problems.compactMap(self.cut), acceptances: [])
        return cut
    }

    private func cut(_ problem: Problem) -> Problem? {
        guard let object = problem.object else { return nil }
        let stacks: [String] =
            switch object.kind {
            case "stack": [object.name]
            case "service", "job": [store.service(named: object.name)?.stack ?? ""]
            case "secret": store.secret(named: object.name).map { [$0.stack] + store.stacks(using: $0) } ?? []
            case "config": store.config(named: object.name).map { [$0.stack] + store.stacks(using: $0) } ?? []
            default: []
            }
        guard let own = stacks.first, has(.view, on: own) else { return nil }
        var cut = Problem {
            $0.code = problem.code
            $0.severity = problem.severity
            $0.object = object
        }
        cut.since = problem.since
        cut.accepted = problem.accepted
        guard stacks.allSatisfy({ grantedRole(on: $0) >= .deploy || readsLogs(of: $0) }) else {
            cut.fault = Fault(text: "\(object.kind) \(object.name) has the problem \(problem.code)")
            return cut
        }
        let mayQuoteSeed = object.kind == "secret" || problem.fault != nil && usesGuardedSecret(own)
        cut.fault = mayQuoteSeed ? problem.fault?.viewed(.errors) : problem.fault
        cut.advice = problem.advice
        return cut
    }
}
