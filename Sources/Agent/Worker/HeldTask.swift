import Bytes
import Meanings
import Model
import Text

/// A task on this node, and the values that it needs.
package struct HeldTask: Sendable {
    /// The task's progress on this node.
    package enum Phase: Equatable, Sendable {
        /// The task waits for its values.
        case accepted
        /// Its file system is being made.
        case preparing
        case ready
        case starting
        case running
        /// The task has ended; its files are being wiped.
        case cleaning
        /// Nothing is left but the record.
        case cleaned
    }

    package var task: StoredTask
    package var phase = Phase.accepted
    package var status = TaskStatus()
    /// The values of the versions that the files show or should show; held only while the task needs them.
    package var values: [HeldValue] = []
    var formerValues = FormerValues()
    package internal(set) var files: TaskLedger
    package internal(set) var templates = TaskTemplates()
    /// Whether the host's shutdown is what stops the program.
    var endsWithHost = false
    /// The number of the last change of the files.
    var generation: UInt64 = 0
    /// The change of the files that is under way.
    var change: FileChange?
    /// Whether versions or contents arrived since the files were last compared with them.
    var isStale = false
    /// Whether the files may differ from what is held for the versions that they show.
    var needsWrite = false
    /// The data of the configs that the files show, which the node may no longer be assigned.
    var shownConfigs: [ConfigKey: Bytes] = [:]
    /// The first health check whose success confirms the last change; `nil`: none is awaited.
    var confirmingCheck: UInt64?
    package internal(set) var isStopping = false
    /// Whether an earlier agent has prepared or started the task.
    var isAdopted = false
    /// As in `PreparedTask`.
    var sharesKeptVolume = false
    var keepsData = false
    /// Whether a client has its streams.
    var isAttached = false
    /// `nil`: the task has no health check.
    var health: HealthWatch?
    /// `nil`: no port of a predecessor is awaited.
    var listenWatch: ListenWatch?
    /// Whether its health may be checked before the interval is over.
    var isCheckedEarly = false
    /// The reason why the task is being stopped although it should run: it is unhealthy.
    var complaint: Fault?
    /// Whether an earlier agent found the task healthy; used until its engine confirms that it runs.
    var wasHealthy = false
    /// Whether the task was found healthy; recorded for the next agent.
    package var isHealthy: Bool { health?.isHealthy ?? wasHealthy }
    /// Whether the manager has removed the task, which is then forgotten once it is cleaned.
    var isRemoved = false
    /// `nil`: the task is not a grant's.
    var folder: HeldFolder?

    init(_ task: StoredTask) {
        self.task = task
        files = TaskLedger(of: task)
        status = task.status ?? TaskStatus()
        if task.kind == .grant {
            folder = HeldFolder(status: status.folder ?? FolderStatus(), written: task.serviceRevision)
        }
    }

    /// Whether the task's program may be alive.
    package var isLive: Bool {
        switch phase {
        case .starting, .running: true
        case .accepted, .preparing, .ready, .cleaning, .cleaned: false
        }
    }

    /// Whether the task is prepared, and starts once a client has its streams.
    package var awaitsClient: Bool { phase == .ready && task.spec?.isAttached == true && !isAttached }

    /// Whether the command that runs for its files is an on-change action rather than a verification.
    package var isRunningOnChange: Bool {
        if case .notifying(let jobs)? = change?.stage { jobs.first?.verifies == false } else { false }
    }

    /// At most a day: a longer grace period is surely a mistake.
    var graceMilliseconds: UInt64 { min(task.graceMilliseconds, 86_400_000) }

    /// Whether the task's program runs, and has passed its health check or listens, if that is awaited.
    var isReady: Bool {
        phase == .running && health?.isHealthy != false && status.reason != .awaitsListening
            && folder?.knowsConsumers != false
    }

    /// The task as the node's networks need to know it; `nil`: it has ended.
    package var networked: NetworkedTask? {
        guard mayHoldValues else { return nil }
        var networked = NetworkedTask(task, networkStage)
        networked.awaitedPorts = listenWatch?.ports ?? []
        return networked
    }

    private var networkStage: NetworkedTask.Stage {
        // A task that is adopted while its engine is away is reported as running, and is taken to be.
        guard status.state == .running else { return phase == .running ? .unready : .starting }
        return isStopping || complaint != nil ? .unready : .ready
    }

    /// Whether the task has not ended: nothing would wipe a value that arrived later.
    var mayHoldValues: Bool { phase != .cleaning && phase != .cleaned }

    /// The credentials for the image's registry, which the task does not see.
    var registry: SecretReference? { task.spec?.container?.registry }

    /// All that the task may quote; `nil`: the node has forgotten some of it. After a restart, the leader sends only the
    /// present values again.
    package var quotableValues: [SecretBox]? {
        guard !formerValues.isIncomplete, !templates.formerForms.isIncomplete, hasShownValues else { return nil }
        return knownQuotableValues
    }

    package var knownQuotableValues: [SecretBox] {
        values.flatMap(\.quotable) + formerValues.all + templates.quotableForms
    }

    /// Whether the node has the values that the task's files show.
    package var hasShownValues: Bool {
        files.shown.allSatisfy { $0.secretID == .none || value(of: $0.secretID, $0.version) != nil }
    }

    var registryLogin: SecretBox? {
        registry.flatMap { value(of: $0.secretID, files.wanted[.secret($0.secretID)]?.version) }
    }

    func value(of secret: SecretID, _ version: UInt64?) -> SecretBox? {
        values.first { $0.secretID == secret && $0.version == version }?.value
    }

    /// A program quotes the members of its document, which the document's own text has only in escaped form.
    mutating func holdValue(_ value: SecretBox, of secret: SecretID, version: UInt64) {
        let isDocument = files.references(to: .secret(secret)).map { $0.target?.isDocument == true }
        let members = isDocument.contains(true) ? (try? FlatDocument(value))?.quotableValues : nil
        let whole = members == nil || isDocument.contains(false) ? [value] : []
        values.append(HeldValue(secretID: secret, version: version, value: value, quotable: whole + (members ?? [])))
    }

    /// Notes content that has arrived. A restored cluster reuses version numbers, so the bytes are compared too.
    mutating func noteContent(of source: Source, _ version: UInt64, replacesOther: Bool) {
        isStale = true
        guard replacesOther, files.showing[source]?.version == version else { return }
        needsWrite = true
        files.oweNotice(of: [source])
    }

    /// Forgets the values that the files neither show nor should show. The registry's credentials are used only once.
    mutating func dropUnneededValues() {
        let files = files
        let isPrepared = phase != .accepted
        func isUnneeded(_ value: HeldValue) -> Bool {
            let source = Source.secret(value.secretID)
            let shown = files.showing[source]
            let showing = [shown?.version ?? 0, shown?.previous ?? 0] + (shown?.accepted?.versions ?? [])
            let needs = showing + (files.wanted[source]?.needed ?? [])
            return !needs.contains(value.version) || isPrepared && files.references(to: source).isEmpty
        }
        dropValues(where: isUnneeded)
    }

    mutating func dropValues(where isUnneeded: (HeldValue) -> Bool) {
        let dropped = values.filter {
            isUnneeded($0) && (folder != nil || !files.references(to: .secret($0.secretID)).isEmpty)
        }
        values.removeAll(where: isUnneeded)
        formerValues.remember(dropped.map { [$0.value] }, files: files.sources.count)
    }

    mutating func dropAllValues() {
        values = []
        formerValues.dropAll()
        templates.dropResults()
    }
}

/// A value that a task needs, in locked memory.
package struct HeldValue: Sendable {
    package var secretID: SecretID
    package var version: UInt64
    package var value: SecretBox
    /// The value in the forms in which the task has it.
    var quotable: [SecretBox]
}

/// A version of a config that tasks of this node need.
struct ConfigKey: Hashable, Sendable {
    var config: ConfigID
    var version: UInt64
}

/// A value that is being opened.
struct OpeningKey: Hashable, Sendable {
    var task: TaskID
    var secret: SecretID
    var version: UInt64
}

/// A file of a task's generation.
package struct PublishedFile: Sendable {
    package enum Content: Equatable, Sendable {
        case secret(SecretBox)
        case config(Bytes)
    }

    package var target: FileTarget
    package var content: Content
    /// A config that is a template has a secret content.
    var isOfConfig = false
    /// The versions that a program gets by opening the file, if that is yet to be noted.
    package var watched: [SourceVersion] = []
    /// Whether it belongs to `/run/secrets`; else to `/run/configs`.
    package var isSecret: Bool { if case .secret = content { !isOfConfig } else { false } }
}

/// A task that an earlier agent of this node left behind, according to its record and the runner's inspection.
package struct AdoptedTask: Sendable {
    package enum Found: Equatable, Sendable {
        /// The runner's answer; `failed`: the task was never started, or nothing is known about it.
        case program(TaskEvent)
        /// The task's engine has not answered yet; its later answer decides.
        case unknown
        /// The task had already ended, according to its recorded status; it may not be cleaned up yet.
        case over
    }

    package var task: StoredTask
    package var found: Found
    /// The versions that the task's files show.
    package var shown: [HeldVersion]
    /// Whether the task was found healthy.
    package var isHealthy: Bool
    /// The files of whose change the task may not have been notified.
    package var unnotified: [Source] = []
    /// Whether the host has booted since the task was begun.
    package var isOfEarlierBoot = false

    package init(task: StoredTask, found: Found, shown: [HeldVersion], isHealthy: Bool = false) {
        self.task = task
        self.found = found
        self.shown = shown
        self.isHealthy = isHealthy
    }
}
