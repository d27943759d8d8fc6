import Glibc
import Model
import Seams
import Worker

// MARK: - Verifying and notifying

extension AgentDriver {
    /// Stages a generation, unless an earlier command has seen it already, and runs `action` on it.
    func verifyFiles(
        _ files: [PublishedFile], of id: TaskID, _ generation: UInt64, by action: TaskAction, tries: Int = 0
    ) {
        guard let launch = launches[id], agent.task(id)?.isLive == true else { return }
        do throws(SystemError) {
            if staged[id]?.generation != generation {
                let owned = try plan.ownedFiles(files, of: launch.spec, uid: launch.uid, gid: launch.gid)
                staged[id] = (generation, try taskFiles.stageFiles(id, owned))
            }
            performAction(action, in: id, generation)
        } catch  where error.code == ENOSPC && tries < Self.patience {
            environment.time.after(.seconds(1)) { [weak self] in
                self?.verifyFiles(files, of: id, generation, by: action, tries: tries + 1)
            }
        } catch {
            stepAgent(.runner(id, .actionEnded(generation: generation, CommandResult(failure: "\(error)"))))
        }
    }

    /// Runs a command on the staged files or, without any, on those that the task sees.
    func performAction(_ action: TaskAction, in id: TaskID, _ generation: UInt64) {
        let report = { [weak self] (result: CommandResult) in
            self?.stepAgent(.runner(id, .actionEnded(generation: generation, result))) ?? ()
        }
        switch action {
        case .signal(let number):
            report(CommandResult(failure: runner(of: id).signalTask(id, number) ? nil : "the program does not run"))
        case .run(let words, let limit):
            runProbe(commandLaunch(words, in: id), in: id, within: limit) { end, output in
                let failure: String? =
                    switch end {
                    case .exited(0): nil
                    case .exited(let code): "exit code \(code)"
                    case .failed(let reason): "\(words.first ?? ""): \(reason)".abridged
                    case .unreachable(let reason): reason.abridged
                    case .timedOut: "it took over \(limit.milliseconds) ms"
                    }
                report(CommandResult(failure: failure, output: output))
            }
        }
    }

    /// The folders are filled into the arguments too: an image need not have a shell.
    private func commandLaunch(_ words: [String], in id: TaskID) -> ExecLaunch {
        var launch = ExecLaunch()
        launch.arguments = words
        for tree in FileTree.allCases {
            let name = "CONCLAVE_\(tree.rawValue.uppercased())"
            let seen = runner(of: id).folder(of: tree, in: launches[id] ?? TaskLaunch())
            let folder = staged[id]?.folders[tree].map { "\(seen)/\($0)" } ?? seen
            launch.environment.append("\(name)=\(folder)")
            launch.arguments = launch.arguments.map { word in
                ["${\(name)}", "$\(name)"].reduce(word) { word, mark in
                    word.split(separator: mark, omittingEmptySubsequences: false).joined(separator: folder)
                }
            }
        }
        return launch
    }
}
