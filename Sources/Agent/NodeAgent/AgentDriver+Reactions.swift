import Bytes
import Glibc
import Meanings
import Model
import Platform
import Worker

// MARK: - Verifying and notifying

extension AgentDriver {
    /// Stages a generation, unless an earlier command has seen it already, and runs `action` on it.
    func verifyFiles(
        _ files: [PublishedFile], of id: TaskID, _ generation: UInt64, by action: TaskAction, tries: Int = 0
    ) {
        guard let launch = driven[id]?.launch, agent.task(id)?.isLive == true else { return }
        if case .checkCertificates = action { return performAction(action, in: id, generation) }
        do throws(SystemError) {
            if driven[id]?.staged?.generation != generation {
                let owned = try plan.ownedFiles(files, of: launch.spec, uid: launch.uid, gid: launch.gid)
                driven[id]?.staged = (generation, try taskFiles.stageFiles(id, owned))
            }
            performAction(action, in: id, generation)
        } catch  where error.code == ENOSPC && tries < Self.quickTries {
            environment.time.after(.seconds(1)) { [weak self] in
                self?.verifyFiles(files, of: id, generation, by: action, tries: tries + 1)
            }
        } catch {
            reportAction(CommandResult(failure: error.fault), isSuspect: false, in: id, generation)
        }
    }

    /// Runs a command on the staged files or, without any, on those that the task sees.
    func performAction(_ action: TaskAction, in id: TaskID, _ generation: UInt64) {
        let report = { [weak self] (result: CommandResult, isSuspect: Bool) in
            self?.reportAction(result, isSuspect: isSuspect, in: id, generation) ?? ()
        }
        switch action {
        case .checkCertificates(let files): checkCertificates(files) { report($0, false) }
        case .signal(let number): sendSignal(number, to: id, report)
        case .run(let words, let limit):
            runCommand(words, in: id, within: limit, inView: runner(of: id).showsStaged, report)
        }
    }

    /// Takes an action's result, and whether the end of the task would explain its failure.
    private typealias ActionReport = (CommandResult, _ isSuspect: Bool) -> Void

    /// How long after a command's death the end of its task may show.
    private static let endDelay = Duration.milliseconds(500)

    /// A task that ends by itself takes its commands with it, which says nothing about the files. Such a failure is not
    /// reported: the core drops the change when it learns of the end.
    private func reportAction(_ result: CommandResult, isSuspect: Bool, in id: TaskID, _ generation: UInt64) {
        let event = Agent.Event.runner(id, .actionEnded(generation: generation, result))
        if result.failure?.reason.isOfNode == true {
            retryLater(in: id) { $0.stepAgent(.runner(id, .retry)) }
        } else {
            driven[id]?.retryBackoff.reset()
        }
        guard result.failure != nil, isSuspect || !runner(of: id).programRuns(id) else { return stepAgent(event) }
        environment.time.after(Self.endDelay) { [weak self] in
            if let self, runner(of: id).programRuns(id) { stepAgent(event) }
        }
    }

    // MARK: - Signals

    private static let signalPause = Duration.milliseconds(100)
    /// A process that has just woken from waiting for signals looks like one without a handler, and a shell that is
    /// forking like one that reads its signals. So a doubtful look counts only after so many in a row agree.
    private static let agreeingLooks = 3

    /// - Parameter earlier: the latest forecasts, which agree.
    private func sendSignal(
        _ number: Int32, to id: TaskID, earlier: [SignalForecast.Effect] = [], _ report: @escaping ActionReport
    ) {
        let forecast = runner(of: id).forecastSignal(number, to: id)
        let looks = earlier.suffix(Self.agreeingLooks).filter { $0 == forecast.effect } + [forecast.effect]
        let isSettled = looks.count >= Self.agreeingLooks && forecast.age >= startAllowance(for: number, in: id)
        guard forecast.effect == .received || isSettled else {
            environment.time.after(Self.signalPause) { [weak self] in
                if self?.agent.task(id)?.isLive == true { self?.sendSignal(number, to: id, earlier: looks, report) }
            }
            return
        }
        if case .lost(let reason) = forecast.effect {
            return report(CommandResult(failure: Fault(text: reason)), false)
        }
        let isSent = runner(of: id).signalTask(id, number)
        report(CommandResult(failure: isSent ? nil : "the program does not run"), !isSent)
    }

    /// How long after its start a program may take to set up its handler: without a health check, a task counts as
    /// running at once.
    private func startAllowance(for signal: Int32, in id: TaskID) -> Duration {
        (driven[id]?.launch?.spec).files.compactMap(\.reaction).filter { SignalName.number($0.signal) == signal }
            .map(\.effectiveTimeout).max() ?? .zero
    }

    // MARK: - Commands

    /// - Parameter inView: whether a verification is shown the staged files at the task's own paths. Otherwise it can
    ///   find them only through a variable, and one that names none would check the old files.
    private func runCommand(
        _ words: [String], in id: TaskID, within limit: Duration, inView: Bool, _ report: @escaping ActionReport
    ) {
        var launch = commandLaunch(words, in: id)
        if let folders = driven[id]?.staged?.folders {
            let namesFolder = FileTree.allCases.contains { tree in words.contains { $0.contains(tree.variable) } }
            let hasOnlyVariables = (driven[id]?.launch?.spec).files.allSatisfy { $0.target?.isVariable == true }
            guard inView || namesFolder || hasOnlyVariables else {
                return report(CommandResult(isDeferred: true), false)
            }
            if inView { launch.staged = folders }
            launch.stagedVariables = folders[.secrets]
        }
        runProbe(launch, in: id, as: agent.task(id)?.isRunningOnChange == true ? .onChange : .other, within: limit) {
            [weak self] end, output in
            func fail(_ fault: Fault, isSuspect: Bool) {
                report(CommandResult(failure: fault, output: output), isSuspect)
            }
            switch end {
            case .exited(0): report(CommandResult(output: output), false)
            case .exited(let code): fail("exit code \(code)", isSuspect: code >= 128)
            case .failed(let reason):
                // The first word may be a whole command line.
                fail(Fault(text: "", output: ProgramOutput("\(words.first ?? ""): \(reason)")), isSuspect: true)
            case .unreachable(let reason): fail(reason, isSuspect: true)
            case .timedOut: fail("it took over \(limit.milliseconds) ms", isSuspect: false)
            case .noView: self?.runCommand(words, in: id, within: limit, inView: false, report)
            }
        }
    }

    /// The folders are filled into the arguments too: an image need not have a shell.
    private func commandLaunch(_ words: [String], in id: TaskID) -> ExecLaunch {
        var launch = ExecLaunch()
        launch.arguments = words
        for tree in FileTree.allCases {
            let name = tree.variable
            let seen = runner(of: id).folder(of: tree, in: driven[id]?.launch ?? TaskLaunch())
            let folder = driven[id]?.staged?.folders[tree].map { "\(seen)/\($0)" } ?? seen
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

extension FileTree {
    /// The variable that tells a command where the tree's files are.
    fileprivate var variable: String { "CONCLAVE_\(rawValue.uppercased())" }
}
