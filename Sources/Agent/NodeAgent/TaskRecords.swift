import Glibc
import Model
import Platform
import Wire

/// The folders of this node's tasks: `tasks/<id>/task` is the record, next to the runner's own files; the output is in
/// `logs/`, where it outlives the task for a while.
///
/// Operations on one task run in order; those of different tasks run together, and so share their syncs.
final class TaskRecords {
    private typealias Operation = (work: @Sendable () -> SystemError?, done: (SystemError?) -> Void)

    private let environment: any Environment
    private let options: AgentDriver.Options
    /// The first operation of each queue is running, or its task is in `turns`.
    private var queues: [TaskID: [Operation]] = [:]
    private var turns: [TaskID] = []
    private var running = 0
    /// Removed tasks whose output is kept, oldest first.
    private var ended: [TaskID] = []
    private var isTrimming = false
    /// Whether a task was removed while the logs were being trimmed.
    private var isTrimDue = false
    private var trimTimer: (any Platform.Timer)?

    init(_ environment: any Environment, _ options: AgentDriver.Options) {
        self.environment = environment
        self.options = options
    }

    /// Whether all requested operations have finished.
    var isIdle: Bool { queues.isEmpty }

    /// Fewer than the host has threads for its disk, so that a node's keys never wait behind a thousand records.
    private static let maxRunning = 32
    /// The largest record; a task with its secrets and environment is far smaller.
    private static let maxBytes = 4 << 20
    /// The limits on the number of removed tasks' logs and on their total size: sixteen logs of the largest size.
    private static let maxEnded = 64
    private static let maxEndedBytes: UInt64 = 256 << 20
    /// How often those logs are checked against the disk's free space, which other files use up too.
    private static let logPause = Duration.seconds(2)

    /// Reads all records, in ascending order of task ID; `note` is `nil` for an unreadable record.
    func loadRecords(done: @escaping ([(id: TaskID, note: TaskNote?)]) -> Void) {
        let files = environment.files
        let folder = options.tasksFolder
        let logs = options.logsFolder
        environment.work.diskJob {
            for path in [folder, logs] { try? Self.makeFolder(path, files) }
            var found: [(id: TaskID, note: TaskNote?)] = []
            for name in (try? files.list(folder)) ?? [] {
                guard let id = TaskID(name) else { continue }
                let bytes = try? files.read("\(folder)/\(name)/task", limit: Self.maxBytes)
                let note = bytes.flatMap { try? TaskNote.decode($0, elements: .max) }
                found.append((id, note?.task?.id == id ? note : nil))
            }
            let old = ((try? files.list(logs)) ?? []).filter { $0.hasSuffix(".log") }
                .compactMap { TaskID(String($0.dropLast(4))) }
            return (found: found, old: old)
        } done: { [self] result in
            let live = Set(result.found.map(\.id))
            ended = result.old.filter { !live.contains($0) }.sorted()
            trimLogs()
            done(result.found)
        }
    }

    func saveRecord(_ id: TaskID, _ note: TaskNote, done: @escaping (SystemError?) -> Void) {
        let files = environment.files
        let folder = options.folder(of: id)
        // A task whose record was unreadable is removed and then starts again.
        ended.removeAll { $0 == id }
        enqueueOperation(
            id,
            (
                work: {
                    do throws(SystemError) {
                        try Self.makeFolder(folder, files)
                        try files.replace("\(folder)/task", with: note.encoded(), mode: 0o600)
                        return nil
                    } catch {
                        return error
                    }
                }, done: done
            ))
    }

    /// Removes the task's folder with its contents, and the oldest logs beyond `maxEnded`.
    func removeRecord(_ id: TaskID, done: @escaping (SystemError?) -> Void) {
        let files = environment.files
        let folder = options.folder(of: id)
        ended.append(id)
        let outdated = ended.prefix(max(0, ended.count - Self.maxEnded)).map { options.logPath(of: $0) }
        ended.removeFirst(outdated.count)
        enqueueOperation(
            id,
            (
                work: {
                    for log in outdated { Self.removeLog(log, files) }
                    do throws(SystemError) {
                        try files.removeTree(folder)
                        return nil
                    } catch {
                        return error.code == ENOENT ? nil : error
                    }
                },
                done: { [weak self] error in
                    self?.trimLogs()
                    done(error)
                }
            ))
    }

    /// Trims the logs of removed tasks: now, since a restart loop fills a small disk within one pause, and after each
    /// pause for as long as any remain.
    private func trimLogs() {
        guard !isTrimming else { return isTrimDue = true }
        trimTimer?.cancel()
        guard !ended.isEmpty else { return }
        isTrimming = true
        isTrimDue = false
        let files = environment.files
        let folder = options.logsFolder
        let logs = ended.map { options.logPath(of: $0) }
        environment.work.diskJob {
            Self.trimLogFiles(logs, in: folder, files)
        } done: { [self] gone in
            ended.removeAll { gone.contains(options.logPath(of: $0)) }
            isTrimming = false
            trimTimer = environment.time.after(isTrimDue ? .zero : Self.logPause) { [weak self] in self?.trimLogs() }
        }
    }

    /// Keeps the newest of `logs` that fit into `maxEndedBytes`, and into a quarter of the space that would be free
    /// without them: on a manager, the same disk holds the cluster's log.
    ///
    /// - Returns: the logs that were removed.
    private static func trimLogFiles(_ logs: [String], in folder: String, _ files: any Files) -> Set<String> {
        let sizes = logs.map { log -> UInt64? in
            guard let taken = files.space(of: log)?.taken else { return nil }
            return taken + (files.space(of: log + ".times")?.taken ?? 0)
        }
        let free = files.space(of: folder)?.free ?? .max
        let taken: UInt64 = sizes.compactMap(\.self).reduce(0, +)
        var room = min(maxEndedBytes, free / 4 + taken / 4)
        var gone: Set<String> = []
        for (log, size) in zip(logs, sizes).reversed() {
            if let size, size <= room {
                room -= size
            } else {
                removeLog(log, files)
                gone.insert(log)
            }
        }
        return gone
    }

    static func removeLog(_ log: String, _ files: any Files) {
        for suffix in ["", ".times"] { _ = try? files.remove(log + suffix) }
    }

    private static func makeFolder(_ folder: String, _ files: any Files) throws(SystemError) {
        do { try files.makeDirectory(folder, mode: 0o700) } catch {
            guard error.code == EEXIST else { throw error }
        }
    }

    private func enqueueOperation(_ id: TaskID, _ operation: Operation) {
        queues[id, default: []].append(operation)
        if queues[id]?.count == 1 { turns.append(id) }
        runNextOperation()
    }

    private func runNextOperation() {
        guard running < Self.maxRunning, let id = turns.first, let operation = queues[id]?.first else { return }
        turns.removeFirst()
        running += 1
        environment.work.diskJob(operation.work) { [self] error in
            running -= 1
            queues[id]?.removeFirst()
            if queues[id]?.isEmpty == true { queues[id] = nil } else { turns.append(id) }
            runNextOperation()
            operation.done(error)
        }
    }
}
