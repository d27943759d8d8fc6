import Meanings
import Model
import Platform

/// Tells one daemon which files its tasks' programs open. As with fanotify, nobody sees an open while no daemon runs.
final class SimulatedOpenWatch: OpenWatch {
    weak var events: (any OpenEvents)?
    private weak let process: SimulatedProcess?
    /// The versions that each watched secret file gives, by the file's name.
    private var watched: [TaskID: [String: [SourceVersion]]] = [:]
    private var waiting: [(task: TaskID, name: String, versions: [SourceVersion])] = []

    init(_ process: SimulatedProcess) {
        self.process = process
        process.host.openWatch = self
    }

    /// A task's own program opens a file.
    func noteOpen(of name: String, in task: TaskID) {
        guard let process, process.isAlive, let versions = watched[task]?[name] else { return }
        waiting.append((task, name, versions))
        process.world.plan(after: 50, in: process) { [weak self] in self?.takeOpens() }
    }

    func watchFiles(_ files: [(path: String, versions: [SourceVersion])], of task: TaskID, in tree: FileTree) {
        guard tree == .secrets else { return }
        watched[task] = files.reduce(into: [:]) { versions, file in
            versions[String(file.path.split(separator: "/").last ?? "")] = file.versions
        }
    }

    func forgetFiles(of task: TaskID) {
        watched[task] = nil
        waiting.removeAll { $0.task == task }
    }

    func takeOpens() {
        for (task, name, versions) in exchange(&waiting, with: []) {
            let isKnown = events?.fileOpened(versions, in: task, by: .own) != false
            if isKnown, watched[task]?[name] == versions { watched[task]?[name] = nil }
        }
    }
}
