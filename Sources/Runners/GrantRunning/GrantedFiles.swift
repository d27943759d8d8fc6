import Bytes
import Cryptography
import Glibc
import HostAccess
import Meanings
import Model
import Platform
import SecretFiles

/// The files of all tasks of a node, where those of a grant's task belong to its position.
///
///     <run>/tasks/<key>/secrets     secrets and configs; the key is derived from the position
///     <run>/grants/GRANT[@VOLUME]   the same, read-only; there only while it has files
///
/// A running consumer never sees a later mount. So a file system whose task has ended is emptied, stays while any process
/// has it, and is filled again by the position's next task.
final class GrantedFiles: TaskFiles {
    /// Whether a folder keeps its files when its task has ended.
    var keepsFolders = false
    private(set) var positions: [TaskID: GrantPosition] = [:]
    private(set) var owners: [GrantPosition: TaskID] = [:]
    private let memory: MemoryTaskFiles
    private let runDirectory: String
    private let host: any Host
    private var emptied: Set<TaskID> = []
    private var sweepTimer: (any Platform.Timer)?

    /// The first half of every key: "granted".
    private static let keyMark: UInt64 = 0x6772_616e_7465_6400
    private static let sweepPause = Duration.seconds(60)

    init(_ memory: MemoryTaskFiles, runDirectory: String, host: any Host) {
        self.memory = memory
        self.runDirectory = runDirectory
        self.host = host
    }

    func placeTask(_ task: TaskID, at position: GrantPosition) {
        positions[task] = position
        owners[position] = task
    }

    func path(of position: GrantPosition) -> String {
        GrantedFolder.path(of: position.grant, volume: position.volume, in: runDirectory)
    }

    func stopSweeping() {
        sweepTimer?.cancel()
        emptied = []
    }

    // MARK: - TaskFiles

    var protection: Protection { memory.protection }
    var opens: (any OpenWatch)? { memory.opens }
    func protection(of task: TaskID) -> Protection { memory.protection(of: key(of: task)) }
    func maySwap(process pid: Int32) -> Bool { memory.maySwap(process: pid) }
    func discardStagedFiles(_ task: TaskID) { memory.discardStagedFiles(key(of: task)) }

    func prepareFiles(_ task: TaskID, _ files: [TaskFile], required: Bool) throws(SystemError) -> TaskFolders {
        guard positions[task] != nil else { return try memory.prepareFiles(task, files, required: required) }
        let key = key(of: task)
        emptied.remove(key)
        guard MemoryMount.isMounted(at: root(of: key)), let folders = memory.adoptFiles(key) else {
            memory.wipeFiles(key)
            return try memory.prepareFiles(key, Self.inOneFolder(files), required: required)
        }
        try publishFiles(task, files)
        return folders
    }

    func adoptFiles(_ task: TaskID) -> TaskFolders? { memory.adoptFiles(key(of: task)) }

    func publishFiles(_ task: TaskID, _ files: [TaskFile]) throws(SystemError) {
        try memory.publishFiles(key(of: task), positions[task] == nil ? files : Self.inOneFolder(files))
    }

    func stageFiles(_ task: TaskID, _ files: [TaskFile]) throws(SystemError) -> [FileTree: String] {
        guard positions[task] != nil else { return try memory.stageFiles(task, files) }
        var names = try memory.stageFiles(key(of: task), Self.inOneFolder(files))
        names[.configs] = names[.secrets]
        return names
    }

    func wipeFiles(_ task: TaskID) {
        guard let position = positions.removeValue(forKey: task) else { return memory.wipeFiles(task) }
        guard owners[position] == task else { return }
        owners[position] = nil
        guard !keepsFolders else { return }
        withdraw(position)
        erase(key(at: position))
        sweep(after: .milliseconds(200))
    }

    func wipeOrphanedFiles(keeping tasks: [TaskID]) {
        for name in (try? host.files.list(parent)) ?? [] {
            if let position = GrantedFolder.position(named: name), owners[position] == nil { withdraw(position) }
        }
        let names = (try? host.files.list("\(runDirectory)/tasks")) ?? []
        let keys = names.compactMap { TaskID($0) }.filter { $0.high == Self.keyMark }
        let orphans = Set(keys).subtracting(owners.keys.map { key(at: $0) })
        for key in orphans { erase(key) }
        // The daemon may be about to end, so the search is not left to a job.
        if !orphans.isEmpty { unmount(orphans, unless: MountHolders(searchingBeside: runDirectory)) }
        memory.wipeOrphanedFiles(keeping: tasks + keys)
    }

    /// A `NAME.previous` comes last, and is overridden by a file of that name.
    private static func inOneFolder(_ files: [TaskFile]) -> [TaskFile] {
        var paths: Set<String> = []
        return files.filter { paths.insert($0.path).inserted }.map { file in
            var file = file
            file.tree = .secrets
            return file
        }
    }

    // MARK: - The public path

    /// Shows the position's files at its path, unless they are there already.
    func expose(_ position: GrantPosition) throws(RunnerError) {
        let source = source(of: key(at: position))
        let target = path(of: position)
        guard let device = MountTable.device(of: "\(source)/..data") else {
            throw .refused("the grant's folder has lost its files")
        }
        try TasksFolder.open(parent)
        guard unsafe mkdir(target, 0o700) == 0 || errno == EEXIST else { throw .system("make \(target)", errno) }
        let bind = UInt(4096)
        let closed = bind | 32 | 1 | 2 | 4 | 8  // MS_REMOUNT, MS_RDONLY, MS_NOSUID, MS_NODEV, MS_NOEXEC
        guard unsafe MountTable.device(of: target) == device || mount(source, target, nil, bind, nil) == 0,
            unsafe mount(nil, target, nil, closed, nil) == 0
        else { throw .system("mount \(target)", errno) }
    }

    private func withdraw(_ position: GrantPosition) {
        _ = unsafe umount2(path(of: position), MemoryMount.detach)
        _ = unsafe rmdir(path(of: position))
        TasksFolder.close(parent)
    }

    // MARK: - Empty file systems

    private func erase(_ key: TaskID) {
        guard MemoryMount.isMounted(at: root(of: key)) else { return memory.wipeFiles(key) }
        memory.discardStagedFiles(key)
        if let folder = try? Folder(source(of: key)) { Eraser.remove(folder) }
        emptied.insert(key)
    }

    private func sweep(after delay: Duration) {
        sweepTimer?.cancel()
        guard !emptied.isEmpty else { return }
        sweepTimer = host.time.after(delay) { [weak self] in
            guard let self else { return }
            let keys = emptied
            MountHolders.search(beside: runDirectory, on: host) { self.unmount(keys, unless: $0) }
        }
    }

    private func unmount(_ keys: Set<TaskID>, unless holders: MountHolders) {
        for key in keys.intersection(emptied) where holders.processes(with: root(of: key)).isEmpty {
            emptied.remove(key)
            memory.wipeFiles(key)
        }
        sweep(after: Self.sweepPause)
    }

    // MARK: - Names

    private var parent: String { GrantedFolder.parent(in: runDirectory) }
    private func root(of key: TaskID) -> String { "\(runDirectory)/tasks/\(key)" }
    private func source(of key: TaskID) -> String { "\(root(of: key))/\(FileTree.secrets.rawValue)" }
    private func key(of task: TaskID) -> TaskID { positions[task].map { key(at: $0) } ?? task }

    private func key(at position: GrantPosition) -> TaskID {
        let digest = BLAKE2b.digest(Bytes(utf8: "\(position.grant)@\(position.volume)")).bytes
        return TaskID(high: Self.keyMark, low: digest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
    }
}
