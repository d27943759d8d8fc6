import Meanings
import Model
import Platform
import Worker

// MARK: - Which versions the tasks have opened

extension AgentDriver: OpenEvents {
    package func fileOpened(_ versions: [SourceVersion], in id: TaskID, by opener: Opener) -> Bool {
        guard let held = agent.task(id), !versions.allSatisfy(held.files.hasOpened) else { return true }
        // Until its program runs, nobody can enter a task.
        let opener = held.phase == .running || opener == .visitor ? opener : .own
        switch drive(id).judge.judgeOpen(of: versions, by: opener) {
        case .ignored: return false
        case .counts:
            countOpens(versions, in: id)
            return true
        case .countsWithoutStrangers:
            countUnlessEntered(versions, in: id)
            return false
        }
    }

    package func opensMissed(in task: TaskID?) {
        for id in task.map({ [$0] }) ?? agent.liveTasks { stepAgent(.runner(id, .opensMissed(isLasting: task != nil))) }
    }

    /// The report of an open waits a moment, so that it does not slow down the rotation of the node's other tasks.
    private func countOpens(_ versions: [SourceVersion], in id: TaskID) {
        guard let entry = driven[id], !versions.isEmpty else { return }
        if tasksWithOpens.isEmpty { environment.time.after(.milliseconds(100)) { [weak self] in self?.reportOpens() } }
        tasksWithOpens.insert(id)
        for version in versions { entry.unreportedOpens[version.source] = version }
    }

    /// Also called before each assignment: the leader must learn of an open before it learns of a later swap.
    func reportOpens() {
        for id in exchange(&tasksWithOpens, with: []).sorted() {
            guard let entry = driven[id], !entry.unreportedOpens.isEmpty else { continue }
            stepAgent(.runner(id, .opened(exchange(&entry.unreportedOpens, with: []))))
        }
    }

    private func countUnlessEntered(_ versions: [SourceVersion], in id: TaskID) {
        guard let engine = engine(of: id) else { return countOpens(versions, in: id) }
        guard let entry = driven[id] else { return }
        let isAsking = !entry.unjudgedOpens.isEmpty
        for version in versions { entry.unjudgedOpens[version.source] = version }
        guard !isAsking else { return }
        engine.findStrangers(in: id) { [weak self] hasStrangers in
            guard let self, let entry = driven[id] else { return }
            let opened = exchange(&entry.unjudgedOpens, with: [])
            if !hasStrangers { countOpens(opened, in: id) }
        }
    }

    /// Runs a program in a task, without counting the files that it opens as the task's own.
    func visitTask(_ id: TaskID, _ launch: ExecLaunch, as visit: OpenJudge.Visit, events: @escaping (ExecEvent) -> Void)
        -> any Execution
    {
        guard let opens = taskFiles.opens else { return runner(of: id).exec(id, launch, events: events) }
        opens.takeOpens()
        driven[id]?.judge.beginVisit(visit)
        return runner(of: id).exec(id, launch) { [weak self] event in
            switch event {
            case .ended(let code): self?.endVisit(visit, in: id, hasPassed: code == 0)
            case .failed, .unreachable: self?.endVisit(visit, in: id, hasPassed: false)
            case .started, .inputDrained, .output, .errorOutput: break
            }
            events(event)
        }
    }

    private func endVisit(_ visit: OpenJudge.Visit, in id: TaskID, hasPassed: Bool) {
        taskFiles.opens?.takeOpens()
        countOpens(driven[id]?.judge.endVisit(visit, hasPassed: hasPassed) ?? [], in: id)
    }

    /// Watches the files of an earlier agent's task that it is not known to have opened.
    func watchAdopted(_ task: StoredTask, _ shown: [HeldVersion], _ launch: TaskLaunch) {
        guard let opens = taskFiles.opens, task.kind != .grant else { return }
        var files: [FileTree: [(path: String, versions: [SourceVersion])]] = [:]
        for reference in task.spec.files {
            guard let line = shown[reference.source], line.opened != line.version, var target = reference.target,
                !target.isVariable
            else { continue }
            if target.name.isEmpty { target.name = reference.name }
            for location in target.locations(in: line.configID == .none ? .secrets : .configs) {
                guard let folder = location.tree == .secrets ? launch.secretsDirectory : launch.configsDirectory else {
                    continue
                }
                files[location.tree, default: []].append(
                    ("\(folder)/..data/\(location.path)", [SourceVersion(line.source, line.version)]))
            }
        }
        for tree in FileTree.allCases { opens.watchFiles(files[tree] ?? [], of: task.id, in: tree) }
    }
}
