import Model

extension NodeLock {
    /// What opens the keyring, in words.
    package var openers: [String] {
        guard isLocked else { return ["a key on its disk"] }
        let others = [
            ("recovery key", recoveryKey), ("passphrase", passphrase), ("peers", peers), ("file", file),
            ("command", command && commandFault == nil),
        ]
        return ["unlock key"] + others.filter(\.1).map(\.0)
    }

    /// What a thief of the disk would learn. The daemon can't know what a command or a credential depends on.
    package var exposure: String {
        guard isLocked else { return "every value" }
        guard !file || !fileIsBesideState else { return "every value: the unlock file is on it" }
        let ways = [
            ("the command works for the thief", command),
            ("the thief can open the credential", file && fileIsCredential),
            ("the unlock file is stolen too", file && !fileIsCredential), ("the thief takes over its address", peers),
            ("the passphrase is guessed", passphrase),
        ].filter(\.1).map(\.0)
        return ways.isEmpty ? "no value" : "no value, unless " + ways.joined(separator: ", or ")
    }
}
