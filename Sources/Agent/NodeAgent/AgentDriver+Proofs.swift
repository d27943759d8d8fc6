import Bytes
import Meanings
import Model
import Platform
import Wire
import Worker

// MARK: - Proving a successor
//
//     data ──▶ paths, devices ──▶ guarded sources, volumes' folders ──▶ host ports ──▶ image, processor, networks
//
// The pull comes last, since it may take long and the other checks may make it pointless.

extension AgentDriver {
    func proveSuccessor(_ question: NextImage, _ credentials: SecretBox?) {
        examineData(of: question.successor ?? StoredTask()) { [self] _, doubt in
            guard let doubt else { return proveStart(question, credentials) }
            guard !doubt.reason.isOfNode else { return answerProof(question, fault: doubt) }
            let advice = "conclave volume ls shows the command that confirms it"
            answerProof(question, fault: Fault(text: "\(doubt.text); \(advice)"), isNoPull: true)
        }
    }

    private func proveStart(_ question: NextImage, _ credentials: SecretBox?) {
        let launch = proofLaunch(question)
        let runner = runner(for: launch.spec)
        findObstacle(to: launch, question, runner) { [weak self] obstacle in
            if let obstacle {
                self?.answerProof(question, fault: obstacle, isNoPull: true)
                return
            }
            // A host program has no image, and no engine's networks.
            guard let engine = runner.containerEngine else { return self?.answerProof(question) ?? () }
            engine.proveTask(launch, credentials: credentials) { [weak self] result in
                switch result {
                case .success(let image): self?.answerProof(question, digest: Self.fetchedDigest(of: image))
                case .failure(let failure):
                    let fault = engine.fault ?? failure.error.fault
                    self?.answerProof(question, fault: fault, isNoPull: failure.isNoPull)
                }
            }
        }
    }

    private func proofLaunch(_ question: NextImage) -> TaskLaunch {
        let successor = question.successor ?? StoredTask()
        var launch = TaskLaunch()
        // An ID of its own, so that the end of the proof takes no network from the running task.
        launch.task = TaskID(high: ~question.taskID.high, low: question.taskID.low ^ question.revision.rawValue)
        launch.service = successor.serviceID
        launch.spec = successor.spec ?? TaskSpec()
        launch.spec.container?.image = question.image
        launch.spec.container?.lookup = question.lookup
        launch.spec.container?.registry = question.login.map { login in SecretReference { $0.secretID = login.secretID }
        }
        launch.networks = successor.networks
        launch.earlierImage = successor.earlierImage
        launch.mayPassOn = successor.mayPassOn
        launch.bindGuard = successor.bindGuard
        launch.maskedPaths = plan.maskedPaths
        launch.predecessorImage = runningStatus(of: question.taskID)?.imageDigest ?? ""
        return launch
    }

    private func runningStatus(of id: TaskID) -> TaskStatus? {
        agent.task(id).flatMap { $0.phase == .running ? $0.status : nil }
    }

    private func findObstacle(
        to launch: TaskLaunch, _ question: NextImage, _ runner: any Runner, done: @escaping (Fault?) -> Void
    ) {
        findMissingPath(of: launch) { [weak self] missing in
            guard missing == nil else { return done(missing) }
            runner.proveMounts(of: launch) { [weak self] refusal in
                guard refusal == nil, let self, let networks, let ports = question.successor?.ports, !ports.isEmpty
                else { return done(refusal) }
                let predecessor = runningStatus(of: question.taskID).map { Int32(clamping: $0.pid) }
                networks.findTakenPort(among: ports, besides: predecessor, done: done)
            }
        }
    }

    /// A guarded source is left to the runner, which follows only the links that the task's start would follow.
    private func findMissingPath(of launch: TaskLaunch, done: @escaping (Fault?) -> Void) {
        let program = launch.spec.program ?? ProgramSpec()
        let guarded = launch.bindGuard?.sources ?? []
        let sources = program.mounts.filter { $0.type == .bind && !guarded.contains($0.source) }.map(\.source)
        let devices = program.devices.map(\.source)
        guard !sources.isEmpty || !devices.isEmpty else { return done(nil) }
        let files = environment.files
        environment.work.diskJob { () -> Fault? in
            func isMissing(_ path: String) -> Bool { !files.examinePlace(path).exists }
            if let source = sources.first(where: isMissing) { return .missingSource(source) }
            return devices.first(where: isMissing).map { Fault(text: "device does not exist: \($0)") }
        } done: {
            done($0)
        }
    }

    /// After a failed pull, the successor asks the registry itself, and so shows the warning.
    private static func fetchedDigest(of image: PreparedTask) -> String? {
        var found = TaskStatus()
        found.imageDigest = image.imageDigest
        found.imageFetched = image.imageFetched
        return image.imageWarning.isEmpty ? found.fetchedDigest : nil
    }

    private func answerProof(_ question: NextImage, digest: String? = nil, fault: Fault? = nil, isNoPull: Bool = false)
    {
        if let fault, fault.reason.isOfNode, fault.reason != .wrongProcessor {
            notice("the successor of task \(question.taskID) can't be checked now, so its update waits: \(fault)")
        }
        stepAgent(
            .runner(question.taskID, .proved(question.revision, digest: digest, fault: fault, isNoPull: isNoPull)))
    }
}
