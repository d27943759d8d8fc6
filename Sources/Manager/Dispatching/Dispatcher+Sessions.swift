import Bytes
import Meanings
import Model
import Queries
import Store
import Wire

// MARK: - Sessions

extension Dispatcher {
    mutating func registerNode(
        _ node: NodeID, _ channel: ChannelID, _ address: String, _ register: Register, _ store: ReplicatedStore,
        _ now: Moment, _ time: Timestamp, _ effects: inout [Effect]
    ) {
        let restedAt = max(sessions[node]?.restedAt ?? now, now) + Self.registrationPause
        guard store.node(node) != nil, register.sealKey.count == 32 else {
            return closeChannel(channel, of: node, nil, &effects)
        }
        // The node's tasks are about to move to other nodes, which may start them at once: it must not start them too
        // (D2).
        guard !fenced.contains(node) else { return closeChannel(channel, of: node, nil, &effects) }
        if let failure = registrationRefusal(register, restedAt - now) {
            return closeChannel(channel, of: node, failure, &effects)
        }
        if let old = sessions[node]?.channel, old != channel { effects.append(.close(old)) }
        forgetObserved(of: node, store, but: Set(register.tasks.map(\.taskID)))
        var session = WorkerSession(
            id: SessionID(random: &generator), channel: channel, sealKey: register.sealKey.copied())
        session.lapse = lapse(of: node, store, heardAt: now)
        session.restedAt = restedAt
        session.claims = (address, register.description.map { Shared($0) })
        if isDown(node, store) { session.kept = register.keptTasks }
        if register.description?.network?.unavailable.isEmpty == true { session.feed = NetworkFeed() }
        viewers.remove(node)
        if sessions[node] == nil {
            order.append(node)
            ranks += 1
        }
        session.rank = sessions[node]?.rank ?? ranks
        sessions[node] = session
        unsettled.insert(node)
        firstLapse = min(firstLapse ?? session.lapse, session.lapse)
        if awaited.removeValue(forKey: node) != nil { arrivals.end = min(now + lease, arrivals.latestEnd) }
        excused.remove(node)

        let managers = listManagers(store)
        unknownValues[node] = register.guarded.filter { $0.encodedSize <= 2 * Limits.sentenceBytes }
        let heldBack = reviewUnknownValues(of: node, store)
        let answer = Registered {
            $0.era = store.valueGuards.era
            $0.heldBack = heldBack
            $0.session = session.id
            $0.number = register.number
            $0.leaseMilliseconds = lease.milliseconds
            $0.managers = managers
        }
        effects.append(.send(channel, .registered(answer)))

        effects.append(.presenceChanged([node]))
        recordTaskReports(register.tasks, of: node, session.id, report: 0, store, time, &effects)
        recordDemands(register.demands, of: node)
        recordHeldVersions(register.held, of: node, store)
        effects.append(.replan)
    }

    /// The reason to refuse a session to a node, which may be hostile.
    ///
    /// - Parameter debt: how long the node should wait before it registers again.
    private func registrationRefusal(_ register: Register, _ debt: Duration) -> Failure? {
        guard debt <= Self.registrationPause * Self.registrationsAtOnce else {
            return Failure(.unavailable, "the node registers too often")
        }
        let bytes = register.description?.encodedSize ?? 0
        guard bytes <= StoreLimits.descriptionBytes else {
            return Failure(
                .invalid, "the node's description has \(bytes) bytes",
                why: "at most \(StoreLimits.descriptionBytes) are allowed")
        }
        return nil
    }

    func isDown(_ node: NodeID, _ store: ReplicatedStore) -> Bool { store.condition(of: node)?.isDown == true }

    /// Whether a node has registered again while the store still lists it as down. Until the store catches up the node
    /// is sent nothing, since its tasks may be moving to other nodes. Planning must wait too, or such a move could be
    /// committed after the node was sent its tasks (D2).
    package func awaitsNode(_ store: ReplicatedStore) -> Bool { returning.contains { isDown($0, store) } }

    /// Reports of orphaned tasks are dropped. So a node whose tasks were taken back must register again, and report them.
    mutating func settleReturn(of node: NodeID, _ store: ReplicatedStore, _ effects: inout [Effect]) {
        guard sessions[node]?.kept != nil, !isDown(node, store) else { return }
        sessions[node]?.kept = nil
        guard let channel = sessions[node]?.channel, store.tasks(on: node).contains(where: \.isTakenBack) else {
            return
        }
        closeChannel(channel, of: node, nil, &effects)
    }

    /// Closes a channel but keeps the session: the node may come back on another channel.
    mutating func closeChannel(
        _ channel: ChannelID, of node: NodeID, _ failure: Failure?, _ effects: inout [Effect]
    ) {
        if sessions[node]?.channel == channel { sessions[node]?.channel = nil }
        effects.append(.close(channel, failure))
    }

    mutating func heartbeatReceived(
        _ node: NodeID, _ channel: ChannelID, _ heartbeat: Heartbeat, _ store: ReplicatedStore, _ now: Moment,
        _ effects: inout [Effect]
    ) {
        guard requireSession(node, channel, heartbeat.session, &effects) else { return }
        let lapse = lapse(of: node, store, heardAt: now)
        sessions[node]?.lapse = lapse
        excused.remove(node)
        firstLapse = min(firstLapse ?? lapse, lapse)
        let managers = listManagers(store)
        let heldBack = reviewUnknownValues(of: node, store)
        let answer = HeartbeatAnswer {
            $0.heldBack = heldBack
            $0.session = heartbeat.session
            $0.leaseMilliseconds = lease.milliseconds
            $0.managers = managers
        }
        effects.append(.send(channel, .heartbeatAnswer(answer)))
    }

    /// Forgets a node's values that the store has caught up with, and returns the tasks with the others.
    private mutating func reviewUnknownValues(of node: NodeID, _ store: ReplicatedStore) -> [TaskID] {
        guard let files = unknownValues[node] else { return [] }
        let unknown = store.wasRecreated ? files.filter { store.valueGuards.isUnknown($0, on: node) } : []
        unknownValues[node] = unknown.isEmpty ? nil : unknown
        return Set(unknown.map(\.taskID)).sorted()
    }

    private mutating func listManagers(_ store: ReplicatedStore) -> [ManagerAddress] {
        if listed?.index != store.index { listed = (store.index, store.managerAddresses) }
        return listed?.managers ?? []
    }

    private func lapse(of node: NodeID, _ store: ReplicatedStore, heardAt now: Moment) -> Moment {
        let isChangingRole = store.hasChangedRole(node) && store.node(node)?.isChangingRole == true
        return now + lease + (isChangingRole ? Self.roleChangeTime : Self.leaseMargin)
    }

    /// Only once: a node that can never store its new certificate gets no assignments, and must count as down.
    mutating func excuseRoleChange(of node: NodeID, _ store: ReplicatedStore, _ now: Moment) {
        guard store.node(node)?.isChangingRole == true, presence(of: node) != .absent, excused.insert(node).inserted
        else { return }
        let end = lapse(of: node, store, heardAt: now)
        sessions[node]?.lapse = end
        awaited[node] = awaited[node].map { max($0, end) }
    }

    /// Whether the session that a message claims exists; if not, the agent is told to register again.
    func requireSession(
        _ node: NodeID, _ channel: ChannelID, _ id: SessionID, _ effects: inout [Effect]
    ) -> Bool {
        if sessions[node]?.id == id, sessions[node]?.channel == channel { return true }
        effects.append(.send(channel, .unregistered(Unregistered { $0.session = id })))
        return false
    }

    /// The longest gap between two calls of `excusePause` on a machine that is merely busy.
    private static let longestPause = Duration.seconds(2)

    /// Called several times a second, and before `wake`. After a longer gap the process was stopped, and has not read what
    /// nodes sent meanwhile: all get two leases from `now`, as after a change of leader.
    package mutating func excusePause(at now: Moment) {
        defer { seenAt = now }
        guard now > seenAt + Self.longestPause else { return }
        let end = now + lease * 2
        for node in order where sessions[node]?.lapse ?? end < end { sessions[node]?.lapse = end }
        awaited = awaited.mapValues { max($0, end) }
        firstLapse = firstLapse.map { min($0, end) }
    }

    mutating func expireSessions(_ store: ReplicatedStore, _ now: Moment, _ effects: inout [Effect]) {
        guard let first = firstLapse, first <= now else { return }
        var down: [NodeID] = []
        for node in order {
            guard let lapse = sessions[node]?.lapse, lapse <= now else { continue }
            if let channel = sessions[node]?.channel { effects.append(.close(channel)) }
            sessions[node] = nil
            demands[node] = nil
            returning.remove(node)
            viewers.remove(node)
            down.append(node)
        }
        let gone = Set(down)
        order.removeAll { gone.contains($0) }
        if arrivals.end <= now { down += awaited.filter { $0.value <= now }.keys.sorted() }
        for node in down {
            awaited[node] = nil
            excused.remove(node)
            // A ready node's observations are dropped once the store lists it as down. Any earlier, the planner would
            // conclude that its tasks never started.
            if store.node(node)?.status?.state != .ready { forgetObserved(of: node, store) }
        }
        let firstWaitEnd = awaited.values.min().map { max($0, arrivals.end) }
        firstLapse = [sessions.slots.compactMap { $0?.lapse }.min(), firstWaitEnd].compactMap(\.self).min()
        if !down.isEmpty { effects.append(.presenceChanged(down)) }
    }

    /// Tells, on any thread, whether a node had no link at `now`, or had missed a heartbeat.
    package func silentNodes(at now: Moment) -> @Sendable (NodeID) -> Bool {
        let limit = now + lease / 2 + Self.leaseMargin
        return sessions.answers { sessions.slots[$0]?.channel == nil || sessions.slots[$0]?.lapse ?? now < limit }
    }

    package func presence(of node: NodeID) -> Presence {
        if let claims = sessions[node]?.claims {
            return .registered(address: claims.address, claims.description?.value, kept: sessions[node]?.kept ?? [])
        }
        return awaited[node] == nil ? .absent : .awaited
    }

    /// - Parameter reported: tasks that the node is just reporting again.
    mutating func forgetObserved(of node: NodeID, _ store: ReplicatedStore, but reported: Set<TaskID> = []) {
        for task in store.tasks(on: node) {
            directory.noticeTask(task)
            if !reported.contains(task.id), setObserved(nil, of: task) { changedTasks.insert(task.id) }
            if setHeld(nil, of: task.id) { changedTasks.insert(task.id) }
        }
    }

    /// Tasks whose observation changed since the last call.
    package mutating func takeChangedTasks() -> Set<TaskID> {
        defer { changedTasks = [] }
        return changedTasks
    }

    func nextWake() -> Moment? { pacing.nextWake.map { min($0, firstLapse ?? $0) } ?? firstLapse }

    /// The work item under which a node's latest assignment is sent.
    package func workItem(sendingTo node: NodeID) -> WorkItem? { sessions[node]?.workItem }

    /// The channel of a node's session, for `exec` and logs.
    package func channel(of node: NodeID) -> ChannelID? { sessions[node]?.channel }
}

extension Register {
    /// More than a node runs; a hostile one must not outgrow an entry.
    private static let maxKept = 4096

    /// The tasks whose programs run, or have ended in a way that may need no successor.
    fileprivate var keptTasks: [TaskID] {
        let kept = tasks.filter { report in
            report.status.map { [.starting, .running, .complete].contains($0.state) || $0.endedWithHost } ?? false
        }
        return kept.prefix(Self.maxKept).map(\.taskID)
    }
}

extension Node {
    /// Whether the node was promoted or demoted, and has yet to confirm its certificate or to get its vote.
    fileprivate var isChangingRole: Bool {
        roleSince != .zero && (certifiedAt < roleSince || previous != nil || memberState == .learner)
    }
}
