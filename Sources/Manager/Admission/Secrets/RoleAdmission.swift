import Model
import Queries
import SharedRules
import Store
import Wire

/// Refuses a change that a secret's role does not allow (`RoleTraits.Takes`), and a second role.
///
/// These refusals concern only what a request changes, so a secret keeps whatever an earlier release has let it have.
/// The refusals that must hold whatever came before in the log are in apply, such as those of `DataKeyRules`.
package struct RoleAdmission {
    private let store: ReplicatedStore

    package init(_ store: ReplicatedStore) { self.store = store }

    /// - Parameter hasValue: whether a value from the user, or from a recipe, comes with the command.
    package func checkCommand(_ command: Command, hasValue: Bool = false) throws(Failure) {
        switch command {
        case .createSecret(let create): try checkChange(of: create.id, to: create.spec, create.change, hasValue)
        case .updateSecret(let update):
            try checkChange(of: update.id, to: update.spec, update.change, hasValue)
            try checkLeak(in: update)
            try checkUnmarking(by: update)
        case .stagePiece(let stage):
            guard case .secret(let staged) = stage.piece else { return }
            try checkChange(of: staged.id, to: staged.spec, staged.change, hasValue)
        case .steerRollout(let steer) where steer.action == .abort: try checkAbort(of: steer.id)
        default: break
        }
    }

    /// - Parameter spec: `nil`: the spec stays as it is.
    private func checkChange(of id: SecretID, to spec: SecretSpec?, _ change: VersionChange?, _ hasValue: Bool)
        throws(Failure)
    {
        let old = store.secret(id)
        var secret = old ?? Secret()
        if let spec { secret.spec = spec }
        // A set is replaced as a whole, so the role that its driver gives binds the members too.
        let head = store.head(of: secret)
        let role = (old == nil ? spec?.reservedRole : nil) ?? head.unmarkedRole ?? secret.role
        let takes = role.traits.takes
        func require(_ isAllowed: Bool, _ what: String) throws(Failure) {
            guard !isAllowed else { return }
            throw Failure(
                .invalid, "secret \(secret.name) can't \(what)", why: "it holds \(role.traits.noun)",
                try: role.ownWay(for: head))
        }
        if hasValue { try require(takes.value, "be given a value") }
        let keepsSchedule = secret.rotationSpec.schedule == old?.rotationSpec.schedule && secret.role == old?.role
        let isNewlyScheduled = secret.rotationSpec.isScheduled && !keepsSchedule
        if isNewlyScheduled { try require(takes.schedule, "have a schedule") }
        let isRotatedByRecipe = !secret.isObtained && (isNewlyScheduled || change?.rotate == true)
        if isRotatedByRecipe || change?.recipe.isEmpty == false { try require(takes.recipe, "be generated") }
        if change?.rollback == true {
            try require(takes.rollback, "be rolled back")
            if role == .certificate, change?.force != true { try checkRootIsSteady(for: secret) }
        }
        if change?.rollout?.stage == true { try require(takes.staging, "have a staged value") }
        guard let spec else { return }
        if old == nil, spec.labels[StackLabel.namespace] != nil { try require(takes.stack, "belong to a stack") }
        try checkSpelling(of: spec, after: old?.spec)
        try checkMarks(of: secret, as: role, after: old)
    }

    /// Each stage of a root's replacement waits until the certificates from before it are out of use.
    private func checkRootIsSteady(for certificate: Secret) throws(Failure) {
        guard store.authority?.authority?.stage ?? .unspecified != .unspecified else { return }
        throw Failure(
            .conflict, "secret \(certificate.name) was not rolled back",
            why: "the authority's root is being replaced, which would then wait for this certificate",
            try: "a new certificate instead: conclave secret rotate \(certificate.name)")
    }

    /// Any other secret would be rolled out as usual, although its user expects the old value to be cut off.
    private func checkLeak(in update: UpdateSecret) throws(Failure) {
        guard update.change?.rollout?.leaked == true, var secret = store.secret(update.id) else { return }
        if let spec = update.spec { secret.spec = spec }
        guard !secret.traits.takes.leak else { return }
        throw Failure(
            .invalid, "secret \(secret.name) can't be replaced as a leaked key",
            why: "it is not marked as a signing key", try: "the same command without --leaked")
    }

    /// The mark is a label, so a typo in it would silently protect nothing.
    private func checkSpelling(of spec: SecretSpec, after old: SecretSpec?) throws(Failure) {
        guard let word = spec.labels[ApplicationKey.label], ApplicationKey(rawValue: word) == nil,
            word != old?.labels[ApplicationKey.label]
        else { return }
        throw Failure(
            .invalid, "secret \(spec.name): the label \(ApplicationKey.label) can't be \(word.quoted)",
            try: "data or signing")
    }

    private func checkMarks(of secret: Secret, as role: SecretRole, after old: Secret?) throws(Failure) {
        let marks = secret.spec?.marks() ?? []
        let oldMarks = old?.spec?.marks() ?? []
        let added = marks.first { !oldMarks.contains($0) }
        guard let mark = added ?? (secret.role == old?.role ? nil : marks.first) else { return }
        guard let other = role.traits.takes.mark ? marks.first(where: { $0 != mark }) : role else { return }
        throw Failure(
            .invalid, "secret \(secret.name) can't be marked as \(mark.traits.noun)",
            why: "it holds \(other.traits.noun)",
            try: "a secret of its own for that purpose")
    }

    /// Without the mark, the tasks that a rollout has not reached would lose the key with which the others sign.
    private func checkUnmarking(by update: UpdateSecret) throws(Failure) {
        guard let spec = update.spec, let key = store.secret(update.id), store.traits(of: key).hasTwoRounds,
            !spec.marks().contains(where: \.traits.hasTwoRounds), store.activeRollout(of: key) != nil
        else { return }
        throw Failure(
            .conflict, "secret \(key.name) stays a signing key", why: "its rollout has not ended",
            try: "again afterwards; conclave secret rollout inspect --wait \(key.name) waits for it")
    }

    /// An abort is a rollback that has no `--force`. Tasks may have encrypted data with the new version already, unless it
    /// is only staged.
    private func checkAbort(of id: RolloutID) throws(Failure) {
        guard let rollout = store.rollouts[id], rollout.state.isForward, rollout.state != .staged,
            let step = store.dataKeySteps(of: rollout).first
        else { return }
        throw Failure(
            .conflict, "the rollout of the data key \(step.name) was not aborted",
            why: "tasks may have encrypted data with version \(step.to)",
            try: "to return to version \(step.from) anyway: conclave secret rollback --force \(step.name)")
    }
}
