import DriverContract
import Model
import Queries
import SharedRules
import Store
import Wire

/// Makes the rows of `secret report`, which shows in one table where each secret comes from, who has it, and when it
/// was last rotated.
///
/// A user who may see a secret may not see everything that uses it. So each row is built only from what its asker may
/// see, and only an administrator learns who can read the value.
package struct SecretReporter {
    /// Something about a secret that deserves a reviewer's attention.
    package enum Finding: String, CaseIterable, Sendable {
        case neverRotated = "never-rotated"
        case rotationFailing = "rotation-failing"
        case olderPinned = "older-pinned"
        case unused
        case unopened
        case opensUnknown = "opens-unknown"
        case valueInLog = "value-in-log"
        case knownToLeaver = "known-to-leaver"
        case knownToCompromisedNode = "known-to-compromised-node"
        case idleReader = "idle-reader"
    }

    package enum Asker {
        case administrator(AccessIndex)
        case user(Rights)
    }

    /// Stands for all uses that a user may not see.
    private static let hiddenUses = "others"

    private let store: ReplicatedStore
    private let observed: Observations
    private let rights: Rights?
    private let readers: Readers?
    private let idle: Set<String>
    private let managers: [String]
    private let stackRollbacks: [Source: Set<String>]
    private let seedRollbacks: [String: Set<String>]

    package init(_ store: ReplicatedStore, _ observed: Observations, for asker: Asker) {
        self.store = store
        self.observed = observed
        managers = store.memberRows.filter { $0.role == .manager }.map { store.shownName($0) }
        stackRollbacks = store.rollbackNeeds.stacksBySource
        seedRollbacks = store.rollbackNeeds.stacksBySeed
        switch asker {
        case .administrator(let index):
            rights = nil
            readers = Readers(store, at: observed.time, index)
            idle = index.idleUsers
        case .user(let own):
            rights = own
            readers = nil
            idle = []
        }
    }

    /// The users who have not signed in for a long time, whatever their roles.
    package var idleUsers: [String] { Self.sorted(Array(idle)) }

    /// A secret's row without its labels, and the number of objects that were examined for it.
    package func row(of secret: Secret) -> (row: ReportedSecret, examined: Int) {
        let head = store.head(of: secret)
        let rotation = LastRotation(of: secret, in: store, observed)
        var row = ReportedSecret()
        row.id = secret.id
        row.name = secret.name
        row.kind = secret.spec?.applicationKey?.rawValue ?? ""
        row.version = secret.completed
        row.since = rotation.since
        row.source = Self.source(of: head)
        row.schedule = Self.schedule(of: head)
        rotation.describe(in: &row)

        let uses = self.uses(of: secret)
        let tasks = store.assignedTasks(using: secret.source)
        row.uses = Self.sorted(uses.filter(\.isSeen).map(\.words))
        if uses.contains(where: { !$0.isSeen }) { row.uses.append(Self.hiddenUses) }
        var findings = addHolders(tasks, of: secret, to: &row)
        if rotation.hasFirstValue, !secret.traits.keepsValue { findings.insert(.neverRotated) }
        if head.rotation?.fault != nil { findings.insert(.rotationFailing) }
        if uses.isEmpty { findings.insert(.unused) }

        let inUse = secret.versionsInUse(in: store) + [rotation.origin].compactMap(\.self)
        if inUse.count > 2,
            store.pinnedVersions(of: secret.source).contains(where: { $0 != 0 && $0 < rotation.origin?.number ?? 0 })
        {
            findings.insert(.olderPinned)
        }
        let lost = lostHolders(of: secret, inUse).filter { !row.nodes.contains($0) }
        if !lost.isEmpty { findings.insert(.opensUnknown) }
        row.nodes += lost
        if inUse.contains(where: { !$0.loggedBy.isEmpty }) { findings.insert(.valueInLog) }
        if inUse.contains(where: \.exposed) { findings.insert(.knownToCompromisedNode) }
        var examined = secret.versions.count + uses.count + tasks.count
        if let users = readers?.users(of: secret, inUseSince: inUse.map(\.created).min()) {
            row.readers = Self.sorted(users.present) + Self.sorted(managers + row.nodes).map { "root on \($0)" }
            row.leavers = Self.sorted(users.former)
            if !row.leavers.isEmpty { findings.insert(.knownToLeaver) }
            row.idleReaders = Self.sorted(users.present.filter(idle.contains))
            if !row.idleReaders.isEmpty { findings.insert(.idleReader) }
            examined += users.examined
        }
        row.findings = Finding.allCases.filter(findings.contains).map(\.rawValue)
        return (row, examined)
    }

    private static func source(of head: Secret) -> String {
        if let owner = head.traits.owner, head.isObtained { return owner }
        let isGenerated = head[version: head.completed]?.recipe.isEmpty == false
        let maker = head.spec?.driver.map { "driver \($0.name)" } ?? (isGenerated ? "generated" : "given")
        return head.hook.isEmpty ? maker : "\(maker), hook \(head.hook)"
    }

    private static func schedule(of head: Secret) -> String {
        guard head.rotationSpec.schedule.isEmpty else { return head.rotationSpec.schedule }
        if head.driverTraits.readsStore, head[version: head.completed]?.expires ?? .zero == .zero { return "polled" }
        return head.spec?.driver == nil || head.traits.renewal == .inStages ? RotationSpec.never : RotationSpec.atExpiry
    }

    private static func sorted(_ names: [String]) -> [String] {
        guard names.count > 1 else { return names }
        return Set(names).map { (key: NaturalKey($0), name: $0) }.sorted { $0.key < $1.key }.map(\.name)
    }

    // MARK: - Uses

    private typealias Use = (words: String, isSeen: Bool)

    /// What needs the secret. The head of a set of secrets is also needed as long as one of its members is.
    private func uses(of secret: Secret) -> [Use] {
        let members = store.members(of: secret).filter { !directUses(of: $0).isEmpty }
        return directUses(of: secret)
            + members.map { member -> Use in ("set of \(member.name)", rights?.sees(member) != false) }
    }

    /// The services, rollbacks, drivers and parts of the cluster that need the secret itself. Templates need no search
    /// of their own, since a template can name only what its service or grant has.
    private func directUses(of secret: Secret) -> [Use] {
        var uses: [Use] = []
        let present = Set(store.serviceIDs(using: secret.source) + store.serviceIDs(withTasksUsing: secret.source))
        for id in present {
            guard let service = store.service(id) else {
                uses.append(("tasks of a removed service", rights == nil))
                continue
            }
            let isLogin = service.spec?.task?.container?.registry?.secretID == secret.id
            let words = isLogin ? "registry login of \(service.name)" : service.workload.description
            uses.append((words, sees(service.kind, id)))
        }
        for service in store.rollbackNeeds.services(needing: secret.source) where !present.contains(service.id) {
            uses.append(("rollback of \(service.workload)", sees(service.kind, service.id)))
        }
        let stacks = (stackRollbacks[secret.source] ?? []).union(seedRollbacks[secret.name.lowercased()] ?? [])
        for stack in stacks.sorted() where present.isEmpty {
            uses.append(("rollback of stack \(stack)", rights?.has(.view, on: stack) != false))
        }
        for user in store.seededSecrets(of: secret) {
            uses.append(("seed of \(user.name)", rights?.sees(user) != false))
        }
        if let owner = secret.traits.owner { uses.append((owner, true)) }
        return uses
    }

    private func sees(_ kind: Workload.Kind, _ service: ServiceID) -> Bool {
        rights.map { kind != .grant && $0.sees(service: service) } ?? true
    }

    // MARK: - Holders

    /// The nodes that are down, and have had a version that is in use: their tasks may still run.
    private func lostHolders(of secret: Secret, _ inUse: [StoredVersion]) -> [String] {
        Self.sorted(
            store.exposures(of: secret.id).filter { exposure in
                store.sharedNode(exposure.nodeID)?.value.status?.state == .down
                    && exposure.versions.contains { held in
                        inUse.contains { held.first <= $0.number && $0.number <= held.last }
                    }
            }.map(\.nodeName))
    }

    /// Adds the tasks that the asker may see, and their nodes, to the row. Returns the findings about whether those
    /// tasks have opened the secret's file.
    private func addHolders(_ tasks: [Shared<StoredTask>], of secret: Secret, to row: inout ReportedSecret)
        -> Set<Finding>
    {
        var findings = Set<Finding>()
        var nodes = Set<NodeID>()
        for shared in tasks where sees(shared.value.kind, shared.value.serviceID) {
            let task = shared.value
            row.tasks.append(task.name)
            nodes.insert(task.nodeID)
            // A registry login is no file.
            var isFile = false
            task.spec.forEachFile { source, _, _ in isFile = isFile || source == secret.source }
            let line = observed.ledger[task.id]?[secret.source] ?? HeldVersion()
            guard isFile, task.isActive, line.opened == 0 else { continue }
            if !line.isWatched {
                findings.insert(.opensUnknown)
            } else if observed.status(of: task).state == .running {
                findings.insert(.unopened)
                row.unopenedBy.append(task.name)
            }
        }
        row.tasks = Self.sorted(row.tasks)
        row.unopenedBy = Self.sorted(row.unopenedBy)
        row.nodes = Self.sorted(nodes.compactMap { store.sharedNode($0) }.map { store.shownName($0.value) })
        return findings
    }
}
