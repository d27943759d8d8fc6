import Bytes
import DriverContract
import Model
import SharedRules
import Store
import Wire

// What a user's command does to a secret's rotations. New settings for a driver must be tried at once, a new schedule
// needs a new time, and a run that began under the old settings must not be stored. The *inputs* are the settings that
// a run depends on: the driver, its options, its seeds (the secrets that it logs in with) and the set's members.

extension RotationRules {
    /// Checks a secret that a command creates or changes, and updates its `RotationStatus` to match. The caller stores
    /// it.
    static func settleRotation(of secret: inout Secret, after old: Secret?, _ change: VersionChange?, _ tx: Transaction)
        throws(Failure)
    {
        if tx.earlier.lacksDrivers { return }
        let spec = secret.rotationSpec
        let isAsked = change?.rotate == true
        try checkOwnership(of: secret, after: old, isAsked: isAsked, tx)
        if spec.seeds != old?.rotationSpec.seeds { try checkSeeds(of: secret, tx.store) }
        try MemberRules.checkMembers(of: secret, after: old, tx.store)
        if old?.spec?.driver != nil, secret.spec?.driver == nil { secret.forgetDriver() }
        guard secret.spec?.driver != nil || spec.isScheduled || isAsked || secret.rotation != nil else { return }

        var status = secret.rotation ?? RotationStatus()
        let hasOtherInputs = secret.hasOtherInputs(than: old)
        // Settings that are reverted after a failed order already have their certificate.
        let isTakenBack =
            hasOtherInputs && secret.driverTraits.placesOrders && secret.hasInputsOfValue
            && spec.members == old?.rotationSpec.members && status.asked == .zero
        if isTakenBack { status.settleDebt() } else if hasOtherInputs { status.restsUntil = .zero }
        guard !isAsked || change?.force == true || status.restsUntil <= tx.time else {
            throw Failure(
                .conflict, "secret \(secret.name) is not rotated again before \(status.restsUntil.wholeSecondsText)",
                why: "its source has limits, which repeated requests would use up",
                try: "to rotate it anyway: conclave secret rotate --force \(secret.name)")
        }
        let hasOtherSchedule = spec.schedule != old?.rotationSpec.schedule
        if secret.spec?.driver == nil {
            status.recipe = secret.versions.last { !$0.recipe.isEmpty }?.recipe ?? status.recipe
            if spec.isScheduled || isAsked { try checkGenerated(secret, status, isNew: hasOtherSchedule, tx.store) }
        }
        if hasOtherSchedule { status.next = spec.hasTimetable ? change?.nextRotation ?? .zero : .zero }
        if hasOtherSchedule && !spec.isScheduled && !secret.versions.isEmpty { status.settleDebt() }
        // Under a schedule a source need not say when to ask again, so it is asked once that schedule is gone.
        if hasOtherSchedule, secret.spec?.driver != nil, !spec.hasTimetable, spec.schedule != RotationSpec.never,
            secret.renewalTime == nil, !secret.hasCredential(secret.completed)
        {
            status.owed = status.owed.unlessZero ?? tx.time
        }
        if hasOtherInputs || hasOtherSchedule {
            status.turn = tx.index
            status.retry = .zero
        }
        let mustTryNewInputs = hasOtherInputs && !isTakenBack && secret.spec?.driver != nil
        if isAsked || mustTryNewInputs {
            status.asked = tx.index
            status.owed = status.owed.unlessZero ?? tx.time
            status.request = isAsked ? change : nil
        }
        if status != secret.rotation { status.stamp(tx.context) }
        secret.rotation = status
        if isAsked, change?.force == true { secret.redirectFailedRetires(tx.context) }
    }

    /// Refuses changes that would bypass the secret's driver: a value from the user, a member's own rotation, or
    /// another driver while the present one has credentials to retire.
    private static func checkOwnership(of secret: Secret, after old: Secret?, isAsked: Bool, _ tx: Transaction)
        throws(Failure)
    {
        let main = secret.head.isEmpty ? secret.name : secret.head
        guard !secret.isObtained || tx.sealed.isEmpty else {
            throw Failure(
                .invalid, "When using secret driver secret data must be empty",
                why: "a driver gives secret \(secret.name) its values",
                try:
                    "conclave secret rotate \(main); or to give them yourself: conclave secret update --driver \"\" \(main)"
            )
        }
        let leavesRotationToHead = !isAsked && secret.isPlain
        guard secret.head.isEmpty || leavesRotationToHead else {
            throw Failure(
                .invalid, "secret \(secret.name) is rotated together with \(main)", try: "the same command for \(main)")
        }
        guard let was = old?.spec?.driver?.name, secret.spec?.driver != nil, was != secret.driverName,
            secret.versions.contains(where: \.isUnretired)
        else { return }
        throw Failure(
            .conflict, "secret \(main) can't get another driver", why: "only \(was) can retire its credentials",
            try: "a new secret; or to leave them valid, first: conclave secret update --driver \"\" \(main)")
    }

    /// Refuses to rotate a secret without a driver if there is no recipe to generate its value from, or if it is to be
    /// rotated at an expiry that it does not have.
    private static func checkGenerated(
        _ secret: Secret, _ status: RotationStatus, isNew: Bool, _ store: ReplicatedStore
    ) throws(Failure) {
        guard !status.recipe.isEmpty else {
            throw Failure(
                .invalid, "secret \(secret.name) can't be rotated",
                why: "its value is neither generated nor given by a driver",
                try: adviceToReplace(secret, store))
        }
        guard isNew, secret.rotationSpec.schedule == RotationSpec.atExpiry, secret.newest?.expires == .zero else {
            return
        }
        throw Failure(.invalid, "the value of secret \(secret.name) never expires", try: "add --expires 90d")
    }

    private static func adviceToReplace(_ secret: Secret, _ store: ReplicatedStore) -> String {
        let users = store.seededSecrets(of: secret).map(\.name).sorted()
        guard !users.isEmpty, secret.hook.isEmpty else {
            return
                "a --driver, which changes it on its server; or --generate password, if no server must learn the value; "
                + "for a value of your own, conclave secret update \(secret.name) FILE"
        }
        let stack = secret.meta?.stack ?? ""
        let way =
            secret.wasPlainText && !stack.isEmpty
            ? "conclave stack retire-passwords \(stack) changes it on the server too"
            : "change it on the server, then conclave secret update \(secret.name)"
        return "it is the login of \(Names.list(users)): \(way)"
    }
}

extension RotationStatus {
    /// Makes a run due now, and refuses the result of one that is under way, since that has the earlier signing key.
    mutating func runAgain(_ at: ApplyContext) {
        turn = at.index
        retry = .zero
        owed = at.time
    }

    /// Drops the rotation that is owed or under way.
    mutating func cancelRun(_ at: ApplyContext) {
        turn = at.index
        asked = .zero
        rolloutID = .none
        settleDebt()
    }

    /// Clears the failures and the owed rotation. A request that no run has answered yet stays owed.
    mutating func settleDebt() {
        failures = 0
        error = ""
        if asked == .zero {
            owed = .zero
            request = nil
        }
    }
}

extension Secret {
    /// Whether the completed version was made with the driver's present settings.
    var hasInputsOfValue: Bool {
        guard let obtained = self[version: completed]?.obtained else { return false }
        return obtained.driver == spec?.driver && obtained.seedNames == rotationSpec.seeds
    }

    /// Whether the spec asks for no program, schedule or template.
    var isPlain: Bool {
        spec?.driver == nil && spec?.templating == nil && hook.isEmpty && rotationSpec == RotationSpec()
    }

    /// Turns a driver's secret into an ordinary one with the same values. As when hooks are removed, the credentials
    /// stay on their server.
    mutating func forgetDriver() {
        rotation = nil
        head = ""
        for index in versions.indices {
            versions[index].obtained = nil
            if hook.isEmpty || versions[index].number != completed { versions[index].hook = nil }
        }
    }

    /// Lets each `retire` that fails use the present options, as it must once a server has moved.
    fileprivate mutating func redirectFailedRetires(_ at: ApplyContext) {
        let driver = spec?.driver
        for index in versions.indices where versions[index].hasFailedRetire {
            versions[index].obtained?.driver = driver
            versions[index].hook?.since = at.index
        }
    }
}
