import Model

/// Gives each credential the secret that the stack already has for it, or else a key that no secret has.
///
/// A stored value always wins over the file's: it may have replaced that one at its server.
package struct SecretReuse {
    package typealias Credential = StackCredentials.Credential

    /// In the order of the files, each with its final key.
    package private(set) var credentials: [Credential] = []
    /// The keys of the secrets that exist already.
    package private(set) var reused: Set<String> = []
    /// Those of them whose values differ from the files'.
    package private(set) var differing: Set<String> = []

    /// Whether every secret has a value that the files have, so that they give the tasks the same variables.
    package var hasFilesValues: Bool { differing.isEmpty && !credentials.contains { standIns[$0.value] != nil } }

    private let earlier: EarlierSecrets
    private let standIns: [String: String]

    /// - Parameter isStored: whether the secret with a key has a value now.
    package init(
        _ chosen: [Credential], in found: inout StackCredentials,
        isStored: (_ value: String, _ key: String) throws(Failure) -> Bool
    ) throws(Failure) {
        earlier = found.earlier
        standIns = found.standIns
        credentials = chosen.flatMap { dividedBySecret($0, found) }
        // No stand-in is compared: it is the stored value by definition.
        func hasValue(_ credential: Credential, _ key: String) throws(Failure) -> Bool {
            if let own = found.standIns[credential.value] { return own == key }
            return try isStored(credential.value, key)
        }
        for key in credentials.map(\.key).withoutRepeats where !key.isEmpty { try settleClaims(to: key, hasValue) }
        try matchByName(in: found, hasValue)
        mergeEqualKeys()
        found.reserveKeys(reused)
        for index in credentials.indices {
            let key = credentials[index].key
            if key.isEmpty {
                credentials[index].key = newKey(for: credentials[index], in: &found)
            } else if found.standIns[credentials[index].value] != nil {
                keepEncodings(at: index, found)
            } else if try !hasValue(credentials[index], key) {
                differing.insert(key)
                keepEncodings(at: index, found)
            }
        }
    }

    /// One credential for each secret that its variables have had, or one without a key. New variables join the server's own.
    private func dividedBySecret(_ credential: Credential, _ found: StackCredentials) -> [Credential] {
        let keys = credential.uses.map { earlier.storedKey(for: $0, in: found) }
        let serverKey = zip(credential.uses, keys).first { $0.isServersOwn && $1 != nil }?.1
        let main = serverKey ?? keys.compactMap(\.self).first ?? ""
        let settled = keys.map { $0 ?? main }
        return settled.withoutRepeats.map { key in
            Credential(key: key, uses: zip(credential.uses, settled).filter { $1 == key }.map(\.0))
        }
    }

    /// Variables that shared a secret may now have different values. The secret stays with the stored value, else with the
    /// server; the others have become accounts of their own.
    private mutating func settleClaims(to key: String, _ hasValue: (Credential, String) throws(Failure) -> Bool)
        throws(Failure)
    {
        reused.insert(key)
        let written = credentials.indices.filter {
            credentials[$0].key == key && standIns[credentials[$0].value] == nil
        }
        let claims = written.map { credentials[$0] }
        guard var owner = claims.first(where: { $0.uses.contains(where: \.isServersOwn) }) ?? claims.first else {
            return
        }
        for claim in claims where !claim.hasValue(of: owner) {
            if try hasValue(claim, key) { owner = claim }
        }
        for index in written where !credentials[index].hasValue(of: owner) { credentials[index].key = "" }
    }

    /// Where no variable tells, as after `stack rm` or for a renamed service, a secret is recognised by its name. Among
    /// numbered names, such as `password` and `password_2`, the value decides first.
    private mutating func matchByName(
        in found: StackCredentials, _ hasValue: (Credential, String) throws(Failure) -> Bool
    ) throws(Failure) {
        for isValueNeeded in [true, false] {
            for (index, credential) in credentials.enumerated() where credential.key.isEmpty {
                var match = standIns[credential.value]
                let stems = found.possibleKeys(of: credential)
                for key in earlier.storedKeys.subtracting(reused).sorted() where match == nil {
                    guard stems.contains(where: { Self.isKey(key, numbering: $0) }) else { continue }
                    if isValueNeeded, try !hasValue(credential, key) { continue }
                    match = key
                }
                guard let match else { continue }
                credentials[index].key = match
                reused.insert(match)
            }
        }
    }

    static func isKey(_ key: String, numbering stem: String) -> Bool {
        let isNumbered = key.hasPrefix(stem + "_") && UInt(key.dropFirst(stem.count + 1)) != nil
        return key == stem || isNumbered
    }

    private mutating func mergeEqualKeys() {
        var merged: [Credential] = []
        for credential in credentials {
            if let twin = merged.firstIndex(where: { $0.key == credential.key }), !credential.key.isEmpty {
                merged[twin].absorb(credential)
            } else {
                merged.append(credential)
            }
        }
        credentials = merged
    }

    private func newKey(for credential: Credential, in found: inout StackCredentials) -> String {
        let preferred = found.preferredKey(of: credential)
        var key = found.freeKey(like: preferred)
        while earlier.occupiedKeys.contains(key) { key = found.freeKey(like: preferred) }
        return key
    }

    /// Whether a URL needs the stored value encoded can't be told from another value.
    private mutating func keepEncodings(at index: Int, _ found: StackCredentials) {
        for (offset, use) in credentials[index].uses.enumerated() {
            guard let action = earlier.action(for: use, in: found), action.key == credentials[index].key else {
                continue
            }
            credentials[index].uses[offset].isEncoded = action.isEncoded
        }
    }
}

extension CredentialUse {
    /// Whether it is the variable with which a database's server sets the account's password.
    var isServersOwn: Bool { account?.server == service }
}
