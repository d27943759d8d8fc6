import Admission
import Applying
import Bytes
import KeyManagement
import Logging
import Model
import Platform
import Reporting
import Rotating
import Store

// MARK: - Rotations

extension Leadership {
    /// A run on its way to the log.
    private struct Rotation: Sendable {
        let run: DriverOrHookRun
        let launch: HookLaunch?
        var end = HookEnd(failure: nil)
        /// `nil`: the value is generated.
        var output: DriverOutput?
    }

    /// Obtains or generates a secret's values, and commits them or the failure.
    func rotateSecret(_ run: DriverOrHookRun, _ launch: HookLaunch?) {
        let rotation = Rotation(run: run, launch: launch)
        let start = manager.wallClock
        if let obstacle = RotationRules.rotationObstacle(of: run.secret, manager.store) {
            return failRotation(rotation, Fault(text: obstacle))
        }
        guard run.isOfDriver else { return sealRotation(rotation) }
        runProgram(launch, of: run) { leadership, end in
            var rotation = rotation
            rotation.end = end
            if let failure = end.failure { return leadership.failRotation(rotation, failure) }
            do throws(Failure) {
                let seeds = launch?.files.map(\.content) ?? []
                let files = leadership.addKeptValues(to: end.files, of: run)
                rotation.output = try DriverOutput(files, fields: run.fields, start: start, hiding: seeds)
                leadership.sealRotation(rotation)
            } catch {
                leadership.failRotation(rotation, Fault(text: error.message))
            }
        }
    }

    /// All members of a set get each version, so one whose field has left the source gets its last value again.
    private func addKeptValues(to files: DriverOutput.Files, of run: DriverOrHookRun) -> DriverOutput.Files {
        var files = files
        for (field, member) in run.optionalMembers where files["values/\(field)"] == nil {
            files["values/\(field)"] = member.newest.flatMap { manager.openValue($0.sealed, of: member.id) }
        }
        return files
    }

    private func sealRotation(_ rotation: Rotation) {
        let store = manager.store
        guard let sealer = manager.keys.sealer(for: store.cluster), let head = store.secret(rotation.run.call.secret)
        else {
            return failRotation(rotation, "the values could not be sealed")
        }
        let set = ([head] + store.members(of: head)).map {
            (id: $0.id, versions: VersionRules.repeatableVersions(of: $0, store))
        }
        let generator = environment.makeGenerator()
        let epoch = store.cluster?.payloadEpoch
        let recipe = rotation.output == nil ? try? Recipe(head.rotationRecipe) : nil
        environment.work.job { () -> [Bytes] in
            var generator = generator
            let generated = recipe?.generateValue(from: &generator)
            let values = generated.map { [$0.value] } ?? rotation.output?.values ?? []
            return zip(set, values).map { secret, value in
                sealer.sealValue(
                    value, secret.id, among: secret.versions, publicKey: generated?.publicKey ?? Bytes(),
                    from: &generator)
            }
        } done: { [weak self] envelopes in
            guard let self, !isStopped else { return }
            // The payload key was rotated meanwhile, and the old one may soon be gone (K3).
            guard epoch == manager.store.cluster?.payloadEpoch else { return sealRotation(rotation) }
            commitValues(envelopes, of: rotation)
        }
    }

    private func commitValues(_ envelopes: [Bytes], of rotation: Rotation) {
        var result = rotation.run.rotationResult(rotation.output)
        result.sizes = envelopes.map { UInt64($0.count) }
        let remark = Caveats(manager.store).documentRemark(on: rotation.output?.values ?? [], of: rotation.run.secret)
        if let remark { result.warning += result.warning.isEmpty ? remark : "; \(remark)" }
        let admission = RotationAdmission(manager.store, zones: manager.zones, at: manager.wallClock)
        let sealed = Bytes(envelopes.flatMap(\.array))
        do throws(Failure) {
            result.next = try admission.timeAfterRun(of: rotation.run.secret)
            try VariableAdmission(manager.store, open: manager.openValue)
                .admitCommand(.rotationResult(result), sealed: sealed, at: manager.wallClock)
        } catch {
            return failRotation(rotation, "\(error.message): \(error.why)")
        }
        commitRotation(rotation, result, sealed: sealed)
    }

    private func failRotation(_ rotation: Rotation, _ why: Fault) {
        manager.logger.warning(
            "a rotation failed", ["secret": rotation.run.secret.name, "why": why.text])
        var result = rotation.run.rotationResult()
        result.fault = why.prefixed("on \(manager.identity.name): ")
        result.refused = rotation.end.isRefusal
        commitRotation(rotation, result, sealed: Bytes())
    }

    /// Proposes the result, and then retires the run's lease if no version holds it.
    private func commitRotation(_ rotation: Rotation, _ result: RotationResult, sealed: Bytes) {
        let run = rotation.run
        let ending = rotation.end.ending(of: rotation.run)
        let ended = DriverAndHookPacer.Event.ended(run.call, ending)
        var result = result
        result.restSeconds = run.restSeconds(after: rotation.end.code, rotation.end.files)
        // A result answers only the request that it names.
        if run.keepsRequest(after: ending) { result.asked = .zero }
        proposeCommand(.rotationResult(result), sealed: sealed) { leadership, _ in
            let store = leadership.manager.store
            // While the run is due, its entry may still be committed.
            guard !run.isDue(in: store), var launch = rotation.launch,
                let lease = DriverOutput.lease(in: rotation.end.files), run.isStray(lease: lease, in: store)
            else { return leadership.stepHooks(ended) }
            launch.program = HookCall.Program.retire.rawValue
            launch.collected = []
            launch.environment = run.environment(handle: lease)
            leadership.runProgram(launch, of: run) { leadership, end in
                if end.failure != nil {
                    leadership.manager.logger.warning(
                        "an unused lease could not be retired, and stays valid until it expires",
                        ["secret": run.secret.name, "handle": lease])
                }
                leadership.stepHooks(ended)
            }
        }
    }
}
