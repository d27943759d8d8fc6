import Bytes
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// The assignment that one node should hold now, and the items that lead there from the one it was last sent.
struct AssignmentPlan {
    /// One change of an assignment, before it is sealed or encoded.
    enum Item: Sendable {
        /// A value that is yet to be sealed.
        case value(Dispatcher.SealRequest)
        /// A task; its desired state is read again when it is sent.
        indirect case task(StoredTask)
        indirect case ready(AssignmentChange)
    }

    private let node: NodeID
    /// What the node was last sent.
    private let sent: WorkerSession.Content
    private let sealKey: Bytes
    private let store: ReplicatedStore
    /// The content that the node will hold.
    private(set) var content = WorkerSession.Content()
    /// Tasks that the node does not get, with the reason.
    private(set) var refused: [(task: TaskID, fault: Fault)] = []
    /// New versions that running tasks do not get, with the reason.
    private(set) var withheld: [HeldVersion] = []
    /// The folders that are sent their grant's spec again.
    private(set) var changedFolders: [StoredTask] = []
    /// The networks of the node's tasks.
    private(set) var networks: Set<NetworkID> = []
    /// Whether new tasks were left for the next assignment.
    private(set) var isPartial = false
    /// The remainder of `Pacing.allowance`.
    private(set) var allowance: Int
    private var things: [Item] = []
    private var tasks: [Item] = []
    /// The versions of each task that needs values.
    private var due: [TaskID: [SourceVersion]] = [:]
    private var directions: [Item] = []

    /// A file is in its node's memory up to four times: sealed, opened, and in two generations. An eighth of the memory
    /// for files thus leaves half to programs.
    private static let shareOfMemory: UInt64 = 8

    /// - Parameters:
    ///   - observed: the tasks that their nodes have reported.
    ///   - guests: the tasks whose `successorNode` is this node.
    init(
        for node: NodeID, _ session: WorkerSession, _ store: ReplicatedStore, observed: [TaskID: TaskStatus],
        guests: Set<TaskID>, allowance: Int, _ quarantine: CrashQuarantine
    ) {
        self.allowance = allowance
        self.node = node
        sent = session.sent
        sealKey = session.sealKey
        self.store = store
        let all = store.taskIDs(on: node).compactMap(store.sharedTask)
        let live = all.filter { !$0.value.hasEnded }
        // An orphaned task may still run, and without its own stack's names it would get a neighbour's.
        for row in all where !row.value.networks.isEmpty && (!row.value.hasEnded || row.value.state == .orphaned) {
            networks.formUnion(row.value.addresses.map(\.networkID))
        }
        func isThere(_ task: TaskID) -> Bool { session.sent.tasks[task] != nil || observed[task]?.state != nil }
        let memory = store.sharedNode(node)?.value.description?.memoryBytes ?? 0
        let room = memory == 0 ? StoreLimits.stateBytes : Int(memory / Self.shareOfMemory)
        for row in live where row.value.needsValues { due[row.value.id] = store.taskVersions.versions(for: row.value) }
        let surplus = Self.tasksOverMemory(due, room: room, isThere, store)
        for row in live.inTurns(after: isThere) {
            var task: StoredTask { row.value }
            let workItem = WorkItem(.assigning, task)
            if quarantine.omits(workItem) {
                holdBack(task, isThere(task.id), "the leader crashed on this service's spec: see conclave status")
            } else if surplus.contains(task.id) {
                holdBack(
                    task, isThere(task.id),
                    "the secrets and configs of the node's tasks would take more than \(room) bytes of its memory")
            } else if !isThere(task.id), task.needsValues, store.taskPlaces.predatesDoubt(task) {
                refused.append((task.id, Fault(.volumeAway, text: "it was placed before the cluster was restored")))
            } else {
                quarantine.during(workItem) {
                    if isThere(task.id) || !task.needsValues { keepTask(task) } else { admitTask(task) }
                    guard content.tasks[task.id] != nil else { return }
                    addProof(beside: task, observed[task.id])
                    addLoginSearch(of: task)
                }
            }
        }
        for guest in guests.sorted().compactMap(store.task) where guest.nodeID != node {
            addProof(beside: guest, observed[guest.id])
        }
    }

    /// Adds a task that is new to its node, with its placeholders filled in.
    private mutating func admitTask(_ task: StoredTask) {
        guard allowance > 0 else { return isPartial = true }
        allowance -= task.encodedSize
        do throws(Failure) {
            var filled = try task.filled(store, charging: &allowance)
            let spec = store.service(task.serviceID)?.spec
            filled.aliases = spec?.aliases ?? []
            filled.links = spec?.links ?? []
            filled.places = store.taskPlaces.expectedPlaces(of: task)
            filled.bindGuard = store.bindGuards.bindGuard(of: filled)
            if case let pinned = store.namePins.pinnedNames(of: filled), !pinned.isEmpty {
                filled.spec?.program?.hosts += pinned
            }
            addFiles(of: task)
            add(filled)
        } catch {
            refused.append((task.id, Fault(text: error.why.isEmpty ? error.message : "\(error.message): \(error.why)")))
        }
    }

    /// Adds a task that its node already has, or will never start.
    private mutating func keepTask(_ task: StoredTask) {
        if owesSpec(task) { return changeFolder(task) }
        // A task that is being stopped keeps its values until it ends: they are never taken from a live task.
        if task.needsValues { addFiles(of: task) }
        add(task, withSpec: false)
    }

    /// Asks the node to prove a task's successor. An agent drops a registry's login after its one use, so that is sent again.
    private mutating func addProof(beside task: StoredTask, _ observed: TaskStatus?) {
        guard let proof = store.successorProofs.successorProof(for: task, observed), proof.node.id == node,
            !proof.needsAssignment || task.successorNode == node
        else { return }
        let question = proof.question
        content.successors[task.id] = question.revision
        guard sent.successors[task.id] != question.revision, observed?.nextRevision ?? .zero < question.revision else {
            return
        }
        directions.append(.ready(AssignmentChange(.nextImage(question))))
        guard let login = question.login else { return }
        let key = WorkerSession.ValueKey(task: task.id, secret: login.secretID, version: login.version)
        if sent.values.contains(key) || !content.values.contains(key) { sendValue(key) }
    }

    /// A question is never withdrawn: the task of a removed service is still searched as it ends.
    private mutating func addLoginSearch(of task: StoredTask) {
        guard let search = store.loginSearches.search(of: task) else { return }
        content.loginSearches[task.id] = search
        if search != sent.loginSearches[task.id] { directions.append(.ready(AssignmentChange(.loginSearch(search)))) }
    }

    private func owesSpec(_ task: StoredTask) -> Bool {
        task.kind == .grant && task.needsValues && sent.revisions[task.id] != task.serviceRevision
    }

    /// Adds a folder whose node may have another spec of its grant. A rollback is not verified.
    private mutating func changeFolder(_ task: StoredTask) {
        if store.service(task.serviceID)?.updateStatus?.state == .rollbackStarted, var versions = due[task.id] {
            for index in versions.indices where !versions[index].trial { versions[index].returning = true }
            due[task.id] = versions
        }
        changedFolders.append(task)
        addFiles(of: task)
        add((try? task.filled(store, charging: &allowance)) ?? task)
    }

    private mutating func add(_ task: StoredTask, withSpec: Bool = true) {
        if task.kind == .grant {
            content.revisions[task.id] = withSpec ? task.serviceRevision : sent.revisions[task.id]
        }
        content.tasks[task.id] = task.desired
        let sentTraits = sent.volumeTraits[task.id] ?? TaskPlaces.VolumeTraits()
        // A replica that is scaled away was one of several, however few stay.
        let traits = task.desired == .remove ? sentTraits : store.taskPlaces.volumeTraits(of: task)
        if traits != TaskPlaces.VolumeTraits() { content.volumeTraits[task.id] = traits }
        if task.owesListeners { content.askedListeners.insert(task.id) }
        let isAskedNow = task.owesListeners && !sent.askedListeners.contains(task.id)
        guard withSpec || isAskedNow || sent.tasks[task.id] != task.desired || traits != sentTraits else { return }
        var given = withSpec ? task : task.withoutSpec
        given.hasPeers = traits.hasPeers
        given.volumeRules = store.taskPlaces.volumeRules(of: task, traits)
        tasks.append(.task(given))
    }

    private mutating func addFiles(of task: StoredTask) {
        guard let versions = due[task.id], !versions.isEmpty else { return }
        addContents(versions, of: task.id)
        guard versions.needsSending(after: sent.versions[task.id], for: task) || owesSpec(task) else { return }
        directions.append(.ready(AssignmentChange(.versions(store.taskVersions.assignedVersions(versions, of: task)))))
    }

    private mutating func addContents(_ versions: [SourceVersion], of task: TaskID) {
        content.versions[task] = versions
        for given in versions {
            for number in given.needed where number != 0 {
                switch given.source {
                case .secret(let id): addValue(WorkerSession.ValueKey(task: task, secret: id, version: number))
                case .config(let id): addConfig(WorkerSession.ConfigKey(config: id, version: number))
                }
            }
        }
    }

    /// Refuses a new task. A task that is already on its node keeps its current values, and can still be stopped.
    private mutating func holdBack(_ task: StoredTask, _ isThere: Bool, _ reason: String) {
        guard isThere else { return refused.append((task.id, Fault(text: reason))) }
        add(task, withSpec: false)
        let sent = sent.versions[task.id]
        if let sent { addContents(sent, of: task.id) }
        for given in (due[task.id] ?? []).map(\.offered) where given.edition != sent?[given.source]?.offered.edition {
            var held = HeldVersion {
                $0.taskID = task.id
                $0.source = given.source
                $0.version = given.version
            }
            held.stage = .failed
            held.error = reason
            held.attempt = given.attempt
            withheld.append(held)
        }
    }

    private mutating func addValue(_ key: WorkerSession.ValueKey) {
        if content.values.insert(key).inserted, !sent.values.contains(key) { sendValue(key) }
    }

    private mutating func sendValue(_ key: WorkerSession.ValueKey) {
        guard let envelope = store.envelope(of: key.secret, version: key.version) else { return }
        let request = Dispatcher.SealRequest(
            node: node, task: key.task, secret: key.secret, version: key.version, envelope: envelope,
            sealKey: sealKey)
        things.append(.value(request))
    }

    private mutating func addConfig(_ key: WorkerSession.ConfigKey) {
        guard content.configs.insert(key).inserted, !sent.configs.contains(key),
            let version = store.config(key.config)?[version: key.version]
        else { return }
        let assigned = AssignedConfig {
            $0.configID = key.config
            $0.revision = Index(key.version)
            $0.data = version.data
        }
        things.append(.ready(AssignmentChange(.config(assigned))))
    }

    /// The items in order: values and configs, the tasks that need them, their versions, then removals.
    var items: [Item] {
        let removedTasks = sent.tasks.keys.filter { content.tasks[$0] == nil }.sorted().map { id in
            Item.ready(AssignmentChange(.removedTask(RemovedTask { $0.taskID = id })))
        }
        let removedConfigs = sent.configs.subtracting(content.configs).sorted().map { key in
            Item.ready(
                AssignmentChange(
                    .removedConfig(
                        RemovedConfig {
                            $0.configID = key.config
                            $0.revision = Index(key.version)
                        })))
        }
        return things + tasks + directions + removedTasks + removedConfigs
    }
}

extension StoredTask {
    /// The task without its spec, which an agent does not need for a task that it already has.
    fileprivate var withoutSpec: StoredTask {
        var task = self
        task.spec = nil
        return task
    }
}

extension [Shared<StoredTask>] {
    /// The tasks already on the node, then the new ones, alternating between services, so that a large or costly
    /// service delays no other.
    fileprivate func inTurns(after isThere: (TaskID) -> Bool) -> Self {
        let new = filter { !isThere($0.value.id) }
        guard !new.isEmpty else { return self }
        let present = filter { isThere($0.value.id) }
        var counts: [ServiceID: Int] = [:]
        for task in present { counts[task.value.serviceID, default: 0] += 1 }
        // On a tie the service with the fewest new tasks goes first: a service whose tasks end at once never has any on
        // the node, and would always win.
        let waiting = Dictionary(new.map { ($0.value.serviceID, 1) }, uniquingKeysWith: +)
        let turns = new.enumerated().map { index, task in
            counts[task.value.serviceID, default: 0] += 1
            return (counts[task.value.serviceID, default: 0], waiting[task.value.serviceID, default: 0], index)
        }
        return present + turns.sorted(by: <).map { new[$2] }
    }
}

extension AssignmentPlan {
    /// The tasks whose files do not fit into `room` bytes: new tasks before those on the node, and the largest first.
    ///
    /// The scheduler can't decide this: a secret may grow after its tasks were placed.
    private static func tasksOverMemory(
        _ due: [TaskID: [SourceVersion]], room: Int, _ isThere: (TaskID) -> Bool, _ store: ReplicatedStore
    ) -> Set<TaskID> {
        let needs = due.map { task, versions in
            let bytes = versions.reduce(0) { $0 + store.contentBytes(of: $1) }
            return (rank: isThere(task) ? 0 : 1, bytes: bytes, task: task)
        }
        var left = room
        var surplus: Set<TaskID> = []
        for need in needs.sorted(by: <) {
            if need.bytes <= left { left -= need.bytes } else { surplus.insert(need.task) }
        }
        return surplus
    }
}

extension AssignmentChange {
    init(_ thing: AssignedThing) {
        self.init()
        self.thing = thing
    }
}
