import Applying
import Model
import SharedRules
import Store

/// The leader's checks of a service's spec, before it proposes the spec.
///
/// Apply must go on accepting whatever earlier releases accepted, so its own checks can't become stricter. Newer checks
/// are made here instead, where they affect only new requests.
package enum SpecAdmission {
    /// Checks a spec before it is proposed. A fault of `LaunchRules` that the stored spec has too is let through, so
    /// that such a service can still be changed in other ways.
    package static func admitSpec(_ spec: ServiceSpec?, _ store: ReplicatedStore) throws(Failure) {
        guard let spec else { return }
        try spec.checkAdmissible()
        try ServiceSpecRules.checkSize(of: spec)
        let faults = LaunchRules(spec).faults
        guard !faults.isEmpty else { return }
        let held = store.indexes.services.byName[spec.workload.storedName.folded].flatMap { store.services[$0]?.spec }
        let known = Set(held.map { LaunchRules($0).faults.map(\.message) } ?? [])
        guard let fault = faults.first(where: { !known.contains($0.message) }), let task = spec.task else { return }
        // A spec that apply would refuse anyway gets apply's message and code.
        do throws(Failure) {
            try TaskSpecRules.checkTaskSpec(task)
            _ = try Placeholders(tryOut: spec).filled(task.program ?? ProgramSpec())
        } catch {
            throw error.bounded
        }
        throw fault
    }

    /// Passes the service's spec in a command through `admitSpec`, which also gets the stored spec that it would
    /// replace. Returns the command with the resulting spec; a command without a spec is returned unchanged.
    static func admitServiceSpec(
        in command: Command, _ store: ReplicatedStore,
        by admitSpec: (ServiceSpec?, ServiceSpec?) throws(Failure) -> ServiceSpec?
    ) throws(Failure) -> Command {
        switch command {
        case .createService(var create):
            create.spec = try admitSpec(create.spec, nil)
            return .createService(create)
        case .updateService(var update):
            let held = store.service(update.id)?.spec
            update.spec = try admitSpec(update.spec, held)
            return .updateService(update)
        case .stagePiece(var stage):
            guard case .service(var staged) = stage.piece else { return command }
            let held = store.indexes.services.byName[(staged.spec?.name ?? "").folded].flatMap(store.service)
            staged.spec = try admitSpec(staged.spec, held?.spec)
            stage.piece = .service(staged)
            return .stagePiece(stage)
        default: return command
        }
    }
}
