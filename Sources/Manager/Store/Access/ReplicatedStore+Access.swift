import Bytes
import Model

// Lookups of users and stacks, on which the decisions about access are built. They run for a user's every request, so
// they read indexes instead of scanning the tables.

extension ReplicatedStore {
    package var hasUsers: Bool { !indexes.users.byName.isEmpty }

    package func user(named name: String) -> User? { indexes.users.byName[name.folded].flatMap { users[$0] } }
    package func user(invitedWith hash: Bytes) -> User? { indexes.users.byInvitation[hash].flatMap { users[$0] } }
    /// The user as whom a service's tasks act on their Docker socket.
    package func user(of service: ServiceID) -> User? { indexes.users.byService[service].flatMap { users[$0] } }

    /// The user that has a key, unless the key has expired.
    package func user(withKey key: Bytes, at time: Timestamp) -> (user: User, key: UserKey)? {
        guard let user = indexes.users.byKey[key].flatMap({ users[$0] }),
            let found = user.keys.first(where: { $0.key == key && !$0.expires.hasPassed(at: time) })
        else { return nil }
        return (user, found)
    }

    /// `nil`: the actor's user was removed, or its key is no longer valid.
    package func user(of actor: Actor, at time: Timestamp) -> User? { sharedUser(of: actor, at: time)?.value }

    /// `user(of:at:)` without a copy of the row. An actor without a key is valid only if its user belongs to a service.
    package func sharedUser(of actor: Actor, at time: Timestamp) -> Shared<User>? {
        guard let user = users.shared(actor.userID), user.value.removed == .zero else { return nil }
        guard actor.keyID != 0 else { return user.value.serviceID == .none ? nil : user }
        return user.value.keys.contains { $0.shortID == actor.keyID && !$0.expires.hasPassed(at: time) } ? user : nil
    }

    package func findUser(_ name: String) throws(Failure) -> User {
        guard let user = user(named: name) else {
            throw Failure(.notFound, "user \(name) not found", try: "conclave user ls").because(.noSuchObject)
        }
        return user
    }

    /// A user who still has an expired permit that showed values; `nil`: there is none. Time alone changes nothing in
    /// the store: such a permit ends only when an entry changes its user.
    package func userWithExpiredPermit(at time: Timestamp) -> User? {
        indexes.users.firstExpiries.filter { $0.value.hasPassed(at: time) }.keys.min().flatMap { users[$0] }
    }
}

// MARK: - Stacks

extension ReplicatedStore {
    package func services(in stack: String) -> [Service] {
        services.values(of: indexes.services.stacks.services.secondKeys(of: stack, from: ServiceID.none))
    }

    /// Empty: the service is in no stack, or was removed.
    package func stack(of service: ServiceID) -> String { services.read(service) { $0.stack } ?? "" }

    /// The stacks that have services or allowances, sorted.
    package var stackNames: [String] {
        Set(indexes.services.stacks.names.map(\.key.second) + allowances.map(\.key)).sorted()
    }

    /// The other stacks with services whose objects could have the same names, such as `shop_eu` for `shop`.
    package func stacks(overlapping stack: String) -> [String] {
        let names = indexes.services.stacks.names
        let folded = stack.folded
        let shorter = folded.utf8.indices.filter { folded.utf8[$0] == UInt8(ascii: "_") }.map { String(folded[..<$0]) }
        var found: [String] = []
        for start in shorter + [folded, folded + "_"] {
            names.scan(from: CompositeKey(start, "")) { key, _ in
                let matches = start == folded + "_" ? key.first.begins(with: start) : key.first == start
                if matches { found.append(key.second) }
                return matches
            }
        }
        return found.filter { $0 != stack }
    }

    /// The stacks that use a secret or config, sorted. A driver's login (its *seed*) counts as used by the stack of
    /// that driver's secret. The empty name stands for grants and all else outside stacks.
    package func stacks(using object: some Versioned) -> [String] {
        let source = object.source
        var stacks = indexes.services.stacksBySource.secondKeys(of: source, from: "")
        if let running = indexes.tasks.servicesBySource[source] {
            // A task may still use what its service no longer names.
            let others = Set(running.keys).subtracting(serviceIDs(using: source))
            stacks += others.compactMap { id in services.read(id) { $0.stack } }
        }
        if !indexes.secrets.bySeed.isEmpty, let secret = object as? Secret {
            stacks += seededSecrets(of: secret).map(\.stack)
        }
        return stacks.count > 1 ? Set(stacks).sorted() : stacks
    }

    /// Whether a user may deploy the stack, and so somebody relies on it to stay within its allowances. A permit for
    /// all stacks counts only for a stack that has allowances, or every stack of the administrators would be reported
    /// as a problem.
    package func hasDeployers(_ stack: String) -> Bool {
        let deployers = indexes.users.deployers
        guard !stack.isEmpty else { return false }
        if deployers[stack] != nil { return true }
        return deployers[""] != nil && allowances[stack] != nil
    }
}
