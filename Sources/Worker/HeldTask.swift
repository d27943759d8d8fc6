import Bytes
import Model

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
    /// The values, one per secret, in the order of the task's references; held only while the task needs them.
    package var values: [HeldValue] = []
    /// The secrets and versions that the files show, in the order of the task's references.
    package var shown: [HeldVersion] = []
    /// The last generation asked for.
    var generation: UInt64 = 0
    /// Whether values arrived since the last generation.
    var isStale = false
    var isStopping = false
    /// `nil`: the task has no health check.
    var health: HealthWatch?
    /// The reason why the task is being stopped although it should run: it is unhealthy.
    var complaint: String?
    /// Whether an earlier agent found the task healthy; used until its engine confirms that it runs.
    var wasHealthy = false
    /// Whether the task was found healthy; recorded for the next agent.
    package var isHealthy: Bool { health?.isHealthy ?? wasHealthy }
    /// Whether the manager has removed the task, which is then forgotten once it is cleaned.
    var isRemoved = false

    init(_ task: StoredTask) {
        self.task = task
        status = task.status ?? TaskStatus()
    }

    /// Whether the task's program may be alive.
    package var isLive: Bool {
        switch phase {
        case .starting, .running: true
        case .accepted, .preparing, .ready, .cleaning, .cleaned: false
        }
    }

    /// Whether the task has not ended: nothing would wipe a value that arrived later.
    var mayHoldValues: Bool { phase != .cleaning && phase != .cleaned }

    /// The secrets that the task sees.
    package var secrets: [SecretReference] { task.spec?.program?.secrets ?? [] }
    /// The credentials for the image's registry, which the task does not see.
    var registry: SecretReference? { task.spec?.container?.registry }
    func isShown(_ secret: SecretID) -> Bool { secrets.contains { $0.secretID == secret } }
    package var configs: [ConfigReference] { task.spec?.program?.configs ?? [] }

    func holds(_ secret: SecretID, _ version: UInt64, _ value: SecretBox) -> Bool {
        values.contains { $0.secretID == secret && $0.version == version && $0.value == value }
    }
}

/// A value that a task needs, in locked memory.
package struct HeldValue: Sendable {
    package var secretID: SecretID
    package var version: UInt64
    package var value: SecretBox
}

/// A config that tasks of this node need.
struct HeldConfig: Sendable {
    var revision: Revision
    var data: Bytes
}

/// A value that is being opened.
struct OpeningKey: Hashable, Sendable {
    var task: TaskID
    var secret: SecretID
}

/// A file of a task's generation.
package struct PublishedFile: Sendable {
    package enum Content: Sendable {
        case secret(SecretBox)
        case config(Bytes)
    }

    package var target: FileTarget
    package var content: Content
    /// Whether it belongs to `/run/secrets`; else to `/run/configs`.
    package var isSecret: Bool { if case .secret = content { true } else { false } }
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

    package init(task: StoredTask, found: Found, shown: [HeldVersion], isHealthy: Bool = false) {
        self.task = task
        self.found = found
        self.shown = shown
        self.isHealthy = isHealthy
    }
}
