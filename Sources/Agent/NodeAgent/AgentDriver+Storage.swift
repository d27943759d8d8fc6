import Meanings
import Model
import Platform
import Wire
import Worker

// MARK: - Disks and images

extension AgentDriver {
    private static let diskPause = Duration.seconds(15)

    /// Measures the disks of the state, the engine and the places, again and again.
    func watchDisks() {
        environment.time.after(Self.diskPause) { [weak self] in
            guard let self, !isShut else { return }
            let places = survey.found.values.filter { $0.exists && !$0.isElsewhere }.map(\.name).sorted().compactMap {
                name in
                PlaceName(name).isPath ? ("a bind mount", name) : survey.folders[name].map { ("volume \(name)", $0) }
            }
            let folders =
                [("its state directory", plan.options.stateDirectory)]
                + (engine?.images?.folders ?? []).map { ("its container engine", $0) } + places
            let files = environment.files
            environment.work.diskJob {
                folders.compactMap { purpose, path in
                    files.diskUsage(at: path).map { DiskWatch.Reading(purpose, path: path, usage: $0) }
                }
            } done: { [weak self] readings in
                guard let self, !isShut else { return }
                let faults = diskWatch.faults(for: readings)
                if exchange(&fillingDisks, with: faults) != faults { describeNode() }
                watchDisks()
            }
        }
    }

    /// Only a cluster of level 12 names places, and only its leader knows the question.
    func askAboutImages(_ question: ImageQuestion) {
        if isActive, survey.watched != nil { sendSessionMessage(.imageQuestion, question) }
    }

    package func receiveImageAnswer(_ frame: FramedMessage) {
        if let answer: ImageAnswer = decodeFrame(frame) { engine?.images?.takeAnswer(answer) }
    }
}
