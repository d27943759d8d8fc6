import Bytes
import Model
import SharedRules
import Store
import Wire

/// Keeps together the secrets that one driver fills, such as a password and the user name that goes with it. Either is
/// useless with another version of the other.
///
/// The secret with the driver is the set's *head*, and its spec names the *members*. All get a version together, with
/// one number. Only the head runs programs: a member's credential is released like any other, and the head's once no
/// member's is left.
enum MemberRules {
    /// Refuses to give a service a secret that it could not use: one of the cluster's own, or a driver's secret without
    /// a value that works.
    static func checkObtained(_ reference: SourceReference, _ tx: Transaction) throws(Failure) {
        guard case .secret(let id) = reference.source, let secret = tx.store.secrets[id] else { return }
        // `IdentityTokenRules` knows which service may have a token, and holds it back until there is one.
        guard secret.traits.reach != .ownService else { return }
        try secret.checkCanBeGiven()
        guard secret.isObtained else { return }
        if reference.pin != 0, !tx.store.pinnedVersions(of: secret.source).contains(reference.pin) {
            try RotationRules.checkNotEnded(SourceVersion(secret.source, reference.pin), tx)
        }
        guard !tx.context.isPreview, !tx.context.awaitsValues, !tx.store.rotationState.hasValidValue(secret) else {
            return
        }
        let head = tx.store.head(of: secret)
        // A driver's output may quote a seed that a user must not know.
        let fault = head.rotation?.fault
        let isForUser = tx.actor?.userID ?? .none != .none
        throw Failure(
            .conflict, "secret \(secret.name) has no valid value yet",
            why: (isForUser ? fault?.text : fault?.revealed) ?? "",
            try: "conclave secret rotate --wait \(head.name)")
    }

    /// Checks a change of a head's members. An existing secret can join only an existing head of its own stack, and
    /// only if it has no programs and is not a seed. A member with a value from the driver can't leave while the driver
    /// stays.
    static func checkMembers(of head: Secret, after old: Secret?, _ store: ReplicatedStore) throws(Failure) {
        let names = head.rotationSpec.memberNames
        for name in names {
            guard let held = store.secret(named: name), held.head != head.name else { continue }
            try held.checkCanBeGiven()
            guard let old, held.head.isEmpty, held.isPlain, held.meta?.stack == old.meta?.stack,
                store.seededSecrets(of: held).isEmpty
            else {
                throw Failure(
                    .conflict, "secret \(name) already exists", try: "another name for that member of the set"
                ).because(.nameTaken)
            }
        }
        guard let old, old.spec?.driver != nil else { return }
        guard head.spec?.driver != nil || !old.versions.isEmpty else {
            throw Failure(.conflict, "secret \(old.name) has no value yet", try: "conclave secret rm \(old.name)")
        }
        for member in formerMembers(of: head, after: old, store) {
            if member.versions.isEmpty { try RotationRules.checkIsNoSeed(member, store) }
            guard head.spec?.driver != nil, member.newest?.obtained != nil else { continue }
            throw Failure(
                .conflict, "secret \(member.name) can't leave the set of \(head.name)",
                why: "its value would not be renewed", try: "conclave secret rm \(member.name)")
        }
    }

    /// Creates, adopts and releases members to match the spec, which has passed `checkMembers`.
    static func arrangeMembers(of head: Secret, after old: Secret?, _ tx: inout Transaction) {
        for var member in old.map({ formerMembers(of: head, after: $0, tx.store) }) ?? [] {
            member.forgetDriver()
            if member.versions.isEmpty { tx.remove(member) } else { tx.put(member) }
        }
        for name in head.rotationSpec.memberNames {
            let held = tx.store.secret(named: name)
            var member = held ?? newMember(name, of: head, tx)
            member.head = head.name
            member.rotation = nil
            member.spec?.keep = head.keep
            if member != held { tx.put(member) }
        }
    }

    /// Takes a member that is being removed out of its head's spec.
    static func leaveSet(_ member: Secret, _ tx: inout Transaction) {
        guard !member.head.isEmpty, var head = tx.store.secret(named: member.head) else { return }
        for pair in head.rotationSpec.members.pairs where pair.value.folded == member.name.folded {
            head.spec?.rotation?.members[pair.key] = nil
            head.rotation?.leftFields.removeAll { $0 == pair.key }
        }
        head.rotation?.turn = tx.index
        tx.put(head, spec: true)
    }

    /// Marks the members that a stack's files no longer name. A deploy removes no secret, so they stay in the set. But
    /// their fields are likely to disappear from the driver's source too, and the mark keeps that from failing the
    /// rotation.
    ///
    /// - Parameter deployed: the head's spec as the files have it.
    static func noteLeftMembers(of head: Secret, after deployed: SecretSpec, _ tx: inout Transaction) {
        guard !tx.earlier.lacksLeftMembers, deployed.driver != nil, var status = head.rotation else { return }
        let left = head.rotationSpec.members.pairs.map(\.key).filter { deployed.rotation?.members[$0] == nil }
        guard left != status.leftFields else { return }
        status.leftFields = left
        // The missing field may be why the runs have failed.
        if status.failures > 0 { status.retry = .zero }
        var head = head
        head.rotation = status
        tx.putSilently(head)
    }

    private static func formerMembers(of head: Secret, after old: Secret, _ store: ReplicatedStore) -> [Secret] {
        store.members(of: old).filter { member in
            !head.rotationSpec.memberNames.contains { $0.folded == member.name.folded }
        }
    }

    /// A member without a value. Its ID is derived from the log entry, so that all managers choose the same.
    private static func newMember(_ name: String, of head: Secret, _ tx: Transaction) -> Secret {
        var hash = RollingHash(tx.index.rawValue)
        var member = Secret()
        repeat {
            hash.fold(head.id.bytes)
            let high = hash.value
            hash.fold(tx.time.rawValue)
            member.id = SecretID(high: high | 1, low: hash.value)
        } while tx.store.secrets[member.id] != nil
        member.spec = SecretSpec {
            $0.name = name
            $0.labels = head.spec?.labels ?? [:]
        }
        return member
    }
}
