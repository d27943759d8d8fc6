import Model
import Seams
import Text

/// Where a container sees its task's file system in memory.
///
/// That is `/run/secrets`, `/run/configs` and the absolute targets. A service that mounts something over `/run`, as host
/// monitors do, needs two precautions:
///
/// - A folder without a file of its own moves to `/.conclave-secrets` or `/.conclave-configs`. Its usual mount point
///   would be made on the host, or could not be made in a read-only mount.
/// - Engines mount paths of equal depth in any order, so `/var/run`, a link to `/run` in most images, could cover
///   `/run/secrets`. The engine is given a deeper path to the same place, through the link `/.conclave-root/run`.
struct ContainerLayout {
    /// A path of the host that is mounted read-only at `target` in the container.
    typealias Bind = (source: String, target: String)

    /// The files at absolute targets, in the order of the task's references.
    private(set) var files: [MountedFile] = []
    /// The folders of secrets and of configs.
    private(set) var folders: [Bind] = []
    /// The task's file system in memory, if the deeper paths are needed.
    private let detourParent: String?

    private static let detour = ".conclave-root"

    init(_ launch: TaskLaunch) {
        let program = launch.spec.program ?? ProgramSpec()
        let places =
            program.secrets.flatMap { FilePlace.all(of: $0.target?.name ?? "", in: .secrets) }
            + program.configs.flatMap { FilePlace.all(of: $0.target?.name ?? "", in: .configs) }
        let mounted = program.mounts.map(\.target.pathParts)
        let coversLink = mounted.contains(["var", "run"])
        let coversRun = coversLink || mounted.contains(["run"])
        func folder(of tree: FileTree) -> String {
            let isNeeded = places.contains { $0.tree == tree && $0.mountPoint == nil }
            return coversRun && !isNeeded ? "/.conclave-\(tree.rawValue)" : tree.folder
        }
        detourParent = coversLink ? launch.memoryFolder : nil
        guard let memory = launch.memoryFolder else { return }
        if let source = launch.secretsDirectory { folders.append((source, folder(of: .secrets))) }
        if let source = launch.configsDirectory { folders.append((source, folder(of: .configs))) }
        files = places.enumerated().compactMap { number, place in
            MountedFile(place, number: number, memory: memory, treeFolder: folder(of: place.tree))
        }
    }

    /// The mounts that the engine is asked for.
    var binds: [Bind] {
        let direct = folders + files.map { ($0.source, $0.target) }
        guard let detourParent else { return direct }
        return [("\(detourParent)/\(Self.detour)", "/\(Self.detour)")]
            + direct.map { $0.target.pathParts.first == "run" ? ($0.source, "/\(Self.detour)\($0.target)") : $0 }
    }

    /// Puts the current files where the engine mounts them from. Only for a container that has not started.
    func prepareSources() throws(RunnerError) {
        for file in files { try file.prepareSource() }
        guard let detourParent else { return }
        try Folder(detourParent).make(Self.detour, mode: 0o755)
        try Folder("\(detourParent)/\(Self.detour)").link("run", to: "../run")
    }

    /// Why the engine did not start the container, in plain words if the cause is one of these mounts.
    func explain(startFailure reason: String) -> String {
        let isReadOnly = reason.lowercased().contains("read-only file system")
        if isReadOnly, let target = folders.first(where: { reason.contains($0.source) })?.target {
            return
                "the folder \(target) is missing in a read-only mount; create it there, or give its files other targets"
        }
        guard let target = files.first(where: { reason.contains($0.source) })?.target else { return reason }
        if reason.lowercased().contains("not a directory") {
            return "the target \(target) is a folder in the container, or below a file; name a file as target"
        }
        guard isReadOnly else { return reason }
        return "the target \(target) is missing in a read-only mount; create an empty file there to mount it on"
    }
}
