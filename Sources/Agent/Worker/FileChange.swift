import Masking
import Meanings
import Model

/// One change of a task's files.
///
///     verifying ──all passed──▶ publishing ──published──▶ notifying ──all notified──▶ over
///         └──one failed, or other versions are wanted──▶ discarded
struct FileChange: Sendable {
    enum Stage: Sendable {
        /// The first command is running.
        case verifying([Job], [PublishedFile])
        case publishing
        /// Includes the verification of versions that the files show already.
        case notifying([Job])
    }

    /// A command or signal, which runs once however many files ask for it.
    struct Job: Sendable {
        var action: TaskAction
        var sources: [Source]
        /// Whether it is a verification rather than a notice.
        var verifies = false
    }

    /// The versions of all files after the change.
    var versions: [SourceVersion]
    /// The versions that differ from what the files showed.
    var new: [SourceVersion]
    var stage = Stage.publishing
    /// Whether the program has yet to start, so that nothing can be verified now and no notice is needed.
    var isBeforeStart = false
    /// The files whose verification this host can run only after the swap.
    var deferred: [Source] = []
    /// Whether the program has been sent a notice.
    var hasNotice = false
    /// The revision of the spec that names the files.
    var revision = Revision.zero
    /// Whether the versions are only verified, for the task's replacement.
    var precedesRestart = false

    var isPublishing: Bool { if case .publishing = stage { true } else { false } }

    func isWanted(by ledger: TaskLedger) -> Bool {
        new.allSatisfy { version in
            let wanted = ledger.wanted[version.source]
            return precedesRestart ? wanted?.next == version.version : wanted?.edition == version.edition
        }
    }

    static func verifications(for references: [SourceReference]) -> [Job] {
        let commanded = references.filter { !$0.reaction.checksCertificates }
        return jobs(for: commanded) { $0.verify.isEmpty ? nil : .run($0.verify, limit: $0.effectiveTimeout) }
            .map { Job(action: $0.action, sources: $0.sources, verifies: true) }
    }

    static func notices(for references: [SourceReference]) -> [Job] {
        jobs(for: references) { reaction in
            if !reaction.command.isEmpty { return .run(reaction.command, limit: reaction.effectiveTimeout) }
            return reaction.signal.isEmpty ? nil : SignalName.number(reaction.signal).map(TaskAction.signal)
        }
    }

    /// The distinct actions that `action` finds in the reactions of `references`, in their order.
    private static func jobs(for references: [SourceReference], _ action: (Reaction) -> TaskAction?) -> [Job] {
        var jobs: [Job] = []
        for reference in references {
            guard let action = reference.reaction.flatMap(action) else { continue }
            if let index = jobs.firstIndex(where: { $0.action == action }) {
                jobs[index].sources.append(reference.source)
            } else {
                jobs.append(Job(action: action, sources: [reference.source]))
            }
        }
        return jobs
    }
}

/// An action that is carried out inside a task because its files change.
package enum TaskAction: Equatable, Sendable {
    case signal(Int32)
    case run([String], limit: Duration)
    /// Carried out by the agent's driver itself.
    case checkCertificates([ComparedFile])
}

/// How a `TaskAction` ended.
package struct CommandResult: Equatable, Sendable {
    /// `nil`: it succeeded.
    package var failure: Fault?
    /// The end of its output.
    package var output: MaskedOutput
    /// The files that a verification failed for; `nil`: all that asked for it.
    package var culprits: [Source]?
    /// A verification did not run, since this host can't show it the new files before the task sees them.
    package var isDeferred: Bool

    package init(failure: Fault? = nil, output: MaskedOutput = MaskedOutput(), isDeferred: Bool = false) {
        self.failure = failure
        self.output = output
        self.isDeferred = isDeferred
    }
}
