import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Refuses a wrong value in a service label that is really a setting, since it would otherwise be ignored in silence.
///
/// These labels are `conclave.docker-api`, `conclave.drain`, `conclave.hold-connections`, `conclave.volume-policy` and
/// `conclave.disposable-volumes`. The first also sets how much of Docker's API the tasks get. A value that the stored
/// spec has already is let through. The leader does this before it proposes a spec, so the labels mean the same from
/// every client.
package struct LabelAdmission {
    private let store: ReplicatedStore

    package init(_ store: ReplicatedStore) { self.store = store }

    /// The command to propose in place of `command`.
    ///
    /// - Throws: `Failure`, naming the service and the label.
    package func admitCommand(_ command: Command) throws(Failure) -> Command {
        try SpecAdmission.admitServiceSpec(in: command, store, by: admitSpec)
    }

    private func admitSpec(_ spec: ServiceSpec?, replacing held: ServiceSpec?) throws(Failure) -> ServiceSpec? {
        guard var spec, spec.kind != .grant else { return spec }
        let level = spec.labels[DockerAPILevel.label].flatMap(DockerAPILevel.init(word:))
        let policy = spec.labels[VolumePolicy.label].flatMap(VolumePolicy.init)
        let hasDrain = spec.statedDrainMilliseconds != nil
        let hasHold = spec.milliseconds(inLabel: Handover.label) != nil
        let hasPaths = DisposablePaths.paths(in: spec.labels[DisposablePaths.label]).allSatisfy(DisposablePaths.isValid)
        let labels = [
            (DockerAPILevel.label, level != nil, "discover, engine or default"),
            (ServiceSpec.drainLabel, hasDrain, "a duration from 0s to 1h, such as 20s"),
            (Handover.label, hasHold, "a duration from 0s to 1h, such as 20s"),
            (VolumePolicy.label, policy != nil, "wait or move"),
            (DisposablePaths.label, hasPaths, DisposablePaths.example),
        ]
        let heldLabels = held?.labels ?? StringMap()
        for (key, isValid, advice) in labels where !isValid {
            guard let text = spec.labels[key], text != heldLabels[key] else { continue }
            throw Failure(.invalid, "service \(spec.name): the label \(key) can't be \(text.quoted)", try: advice)
        }
        if let level { spec.task?.dockerAPI = level }
        if let task = spec.task, task.dockerAPI != .unspecified {
            guard task.dockerAPI == .discover || task.dockerAPI == .engine else {
                throw Failure(
                    .invalid, "service \(spec.name): unknown level of Docker's API", try: "discover, engine or default")
            }
        }
        return spec
    }
}
