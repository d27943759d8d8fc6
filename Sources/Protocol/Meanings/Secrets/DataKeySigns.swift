import Model

/// Guesses from names whether a secret encrypts stored data.
///
/// Most data keys are never marked, and a command that replaces every exposed value would make their data unreadable.
/// A wrong guess the other way only leaves one more value to replace by hand. So a doubtful name counts too.
package enum DataKeySigns {
    package enum Likelihood: Comparable, Sendable {
        case unlikely
        /// Some programs only sign with a `SECRET_KEY`, and others also encrypt with it.
        case possible
        case likely
    }

    /// A name has a phrase as one word or as two: `APPKEY`, `APP_KEY`, `app-key` and `appKey` are alike.
    private static let likelyPhrases: Set = [
        "appkey", "masterkey", "datakey", "cipherkey", "cryptkey", "cryptokey", "enckey", "aeskey", "fernetkey",
        "dbkey", "otpsecret", "encryptionkey", "encryptkey", "encryptionsecret",
    ]
    private static let possiblePhrases: Set = [
        "secretkey", "appsecret", "salt", "pepper", "passphrase", "credskey", "credsiv", "credentialsecret",
        "keyvaults",
        "resticpassword", "kopiapassword",
    ]
    /// One of each, anywhere in a name, as in `ENCRYPTION_PRIMARY_KEY`.
    private static let purposes: Set = ["encryption", "encrypt", "decryption"]
    private static let keyWords: Set = ["key", "keys", "secret", "password", "passphrase", "salt"]

    package static func likelihood(ofName name: String) -> Likelihood {
        let words = words(of: name)
        let phrases = words + zip(words, words.dropFirst()).map { $0 + $1 }
        let namesPurpose = !purposes.isDisjoint(with: words) && !keyWords.isDisjoint(with: words)
        if namesPurpose || !likelyPhrases.isDisjoint(with: phrases) { return .likely }
        return possiblePhrases.isDisjoint(with: phrases) ? .unlikely : .possible
    }

    /// In lower case. A word ends at anything but a letter, and where a capital follows a small letter.
    private static func words(of name: String) -> [String] {
        let small = UInt8(ascii: "a")...UInt8(ascii: "z")
        let capital = UInt8(ascii: "A")...UInt8(ascii: "Z")
        let space = UInt8(ascii: " ")
        var spaced: [UInt8] = []
        var previous = space
        for byte in name.utf8 {
            if small.contains(previous), capital.contains(byte) { spaced.append(space) }
            spaced.append(small.contains(byte) || capital.contains(byte) ? byte | 0x20 : space)
            previous = byte
        }
        return spaced.split(separator: space).map { String(decoding: $0, as: UTF8.self) }
    }
}

extension Secret {
    /// The name that suggests that an unmarked secret is a data key: its own, a target's or a variable's.
    ///
    /// - Parameter users: services and grants; those without the secret are ignored.
    /// - Returns: `nil` also if the secret has a mark, a schedule or a driver, since its owner has then decided.
    package func nameSuggestingDataKey(in users: [Service]) -> String? {
        guard role == .ordinary, !isObtained, !rotationSpec.isScheduled else { return nil }
        let programs = users.flatMap { [$0.spec, $0.hold?.spec] }.compactMap { $0?.task?.program }
        let names = [name] + programs.flatMap { $0.names(ofSecret: id) }
        return names.first { DataKeySigns.likelihood(ofName: $0) != .unlikely }
    }
}

extension ProgramSpec {
    /// A secret's targets, the variables whose templates name it, and those that have the path of its file.
    fileprivate func names(ofSecret id: SecretID) -> [String] {
        secrets.enumerated().filter { $1.secretID == id }.flatMap { index, reference -> [String] in
            let target = reference.target ?? FileTarget()
            let path = target.name.hasPrefix("/") ? target.name : "/run/secrets/\(target.name)"
            let filled = variableTemplates.filter { $0.named.contains(UInt32(index)) }.map(\.name)
            let pointing = environment.filter { $0.variableValue == path }.map(\.variableName)
            return [target.variable, target.name] + filled + pointing
        }
    }
}
