import Bytes
import Meanings
import Model
import Platform
import Worker

/// All that the `AgentDriver` keeps in memory for one task; the core's counterpart is `HeldTask`.
///
/// It exists from the task's first report or its adoption until the core forgets the task. A callback that may come
/// later looks it up again by the task's ID, and so finds nothing.
final class DrivenTask {
    /// `nil` until the task's files are prepared.
    var launch: TaskLaunch?
    /// For a task of an earlier agent: takes the runner's first event, or `nil` if that is too late.
    var adopt: ((TaskEvent?) -> Void)?
    /// The last reported state, when the task entered it, and when it began to run before that; 0: it did not.
    var since: (state: TaskState, at: Timestamp, began: Timestamp)?

    // The record on disk.
    /// The latest record; of the task itself, only the desired state ever changes. `nil`: there is none yet.
    var note: TaskNote?
    /// Whether the disk has refused the last record.
    var isUnwritten = false

    // Changes of the files.
    /// The newest generation that is not published yet; it replaces an older one that waits for space.
    var unshown: (generation: UInt64, files: [PublishedFile])?
    /// The generation that the task is verifying, and its folders.
    var staged: (generation: UInt64, folders: [FileTree: String])?
    /// Grows while the node can't carry out the task's action.
    var retryBackoff = Backoff<Duration>(from: .seconds(1), upTo: .seconds(16))

    // Opens of the files.
    var judge = OpenJudge()
    /// The opens about which the engine is being asked.
    var unjudgedOpens: [SourceVersion] = []
    /// The opens that count, and that the core has not been told of yet.
    var unreportedOpens: [SourceVersion] = []

    // The output.
    /// The latest health check of the live task, if it has failed.
    var failedCheck: Fault?
    /// The search for values in the log of the running task, and the timer of its next look.
    var logSearch: LogSearch?
    var logSearchTimer: (any Platform.Timer)?
    /// The node's own reads of the log that are under way, and what waits for their end.
    var logReads = 0
    var afterLogReads: (() -> Void)?
    /// Held from the program's end until its log is masked.
    var printable = PrintableValues()

    // Saved logins.
    /// `nil`: the leader has not asked for any, or the program has ended.
    var loginWatch: LoginWatch?
    var loginTimer: (any Platform.Timer)?
    /// Whether a look at its files is under way.
    var isSearched = false
}

/// The removal of what an earlier agent has left of a task whose record can't be used.
///
/// It is no part of a `DrivenTask`: the leader may assign a task with the same ID, and take it away again, meanwhile.
struct Discard {
    /// Called at the next event of the runner that is being asked for the task.
    var answered: (() -> Void)?
    /// Called when nothing is left.
    var done: () -> Void = {}
}
