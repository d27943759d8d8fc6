import Bytes
import Glibc
import Model
import Platform

/// The tasks' in-memory file systems on a simulated host; the simulation inspects the files that each task sees.
package final class SimulatedTaskFiles: TaskFiles {
    package let protection = Protection.secure
    package let opens: (any OpenWatch)?
    private let host: SimulatedHost

    package init(_ host: SimulatedHost, opens: (any OpenWatch)? = nil) {
        self.host = host
        self.opens = opens
    }

    package func prepareFiles(
        _ task: TaskID, _ files: [TaskFile], required: Bool
    ) throws(SystemError) -> TaskFolders {
        host.shown[task] = [:]
        try publishFiles(task, files)
        return folders(task)
    }

    package func maySwap(process pid: Int32) -> Bool { false }

    package func protection(of task: TaskID) -> Protection { host.shown[task] == nil ? .unspecified : protection }

    package func adoptFiles(_ task: TaskID) -> TaskFolders? { host.shown[task] == nil ? nil : folders(task) }

    package func publishFiles(_ task: TaskID, _ files: [TaskFile]) throws(SystemError) {
        guard host.shown[task] != nil else {
            return recordViolation("files of \(task) are published and it has no file system")
        }
        if host.world.below(1000) < host.failuresInThousand {
            throw SystemError(
                "publish", "\(task)", code: ENOSPC, reason: .unspecified, detail: "no room beside the older ones")
        }
        let contents = SimulatedTemplate.judged(Self.contents(of: files), of: files, task, in: host.world)
        let watched = files.filter { $0.tree == .secrets && !$0.watched.isEmpty }
        opens?.watchFiles(watched.map { ($0.path, $0.watched) }, of: task, in: .secrets)
        host.shown[task] = contents
        host.staged[task] = nil
        host.world.behaviour?.filesShown(contents, to: task, on: host)
    }

    package func stageFiles(_ task: TaskID, _ files: [TaskFile]) throws(SystemError) -> [FileTree: String] {
        guard host.shown[task] != nil else { throw SystemError("stage", "\(task)", detail: "it has no file system") }
        host.staged[task] = SimulatedTemplate.judged(Self.contents(of: files), of: files, task, in: host.world)
        return [.secrets: "..staged", .configs: "..staged"]
    }

    package func discardStagedFiles(_ task: TaskID) { host.staged[task] = nil }

    private static func contents(of files: [TaskFile]) -> [String: [UInt8]] {
        files.reduce(into: [:]) { contents, file in
            // A simulated program reads a variable like a file of that name.
            let name = String(file.path.trimmingPrefix(FileTarget.variablesFolder + "/"))
            switch file.content {
            case .secret(let value): contents[name] = unsafe value.borrow { unsafe [UInt8]($0) }
            case .config(let data): contents[name] = data.array
            }
        }
    }

    package func wipeFiles(_ task: TaskID) {
        if let program = host.programs[task], program.isAlive {
            recordViolation("W2: the files of \(task) are wiped and it runs on \(host.name)")
        }
        opens?.forgetFiles(of: task)
        host.shown[task] = nil
        host.staged[task] = nil
    }

    package func wipeOrphanedFiles(keeping tasks: [TaskID]) {
        for task in host.shown.keys.sorted() where !tasks.contains(task) { wipeFiles(task) }
    }

    private func recordViolation(_ what: String) { host.world.wrong = host.world.wrong ?? what }

    private func folders(_ task: TaskID) -> TaskFolders {
        TaskFolders(secrets: "/m/\(task)/secrets", configs: "/m/\(task)/configs")
    }
}
