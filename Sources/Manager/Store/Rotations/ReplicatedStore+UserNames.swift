import Model

// MARK: - A password and the user's name that changes with it

extension ReplicatedStore {
    /// The services that would get a new password without the name that goes with it, or the other way round.
    package func servicesWithHalf(of head: Secret) -> [Service] {
        guard let name = head.changingUserName else { return [] }
        let member = secret(named: name)
        let ids = Set(serviceIDs(using: head.source) + (member.map { serviceIDs(using: $0.source) } ?? []))
        return ids.sorted().compactMap { services[$0] }.filter { service in
            let files = (service.spec?.task).files
            let pins = [head.source, member?.source].map { source in files.first { $0.source == source }?.pin }
            return pins[0] != pins[1] && pins.contains(0) && !isServed(head.source, by: service.name)
        }
    }

    /// Refuses to give a password a driver while a service logs in with it under a fixed name.
    func checkUserName(of head: Secret, after old: Secret?, _ change: VersionChange?) throws(Failure) {
        guard let old, !old.versions.isEmpty, old.changingUserName == nil, change?.force != true,
            let name = head.changingUserName
        else { return }
        let users = servicesWithHalf(of: head).filter { ($0.spec?.task).secretIDs.contains(head.id) }
        guard let first = users.first else { return }
        throw Failure(
            .conflict, "secret \(head.name) can't get a driver yet",
            why: "each version will have its own user name, and \(Names.list(users.map(\.name))) "
                + "would get the password without it, and be locked out",
            try: "store the present name as the secret \(name), give it to \(first.name) in place of the fixed one, "
                + "and repeat this; in a stack file, make both changes in one deploy")
    }
}
