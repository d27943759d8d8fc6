import Model

extension NodeLock {
    /// What opens the keyring, in words.
    package var openers: [String] {
        guard isLocked else { return ["a key on its disk"] }
        guard since == .zero else { return workingOpeners + ["recovery key"] }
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
        let partners = pairedHolders.map(\.name).joined(separator: " or ")
        let ways = [
            ("the command works for the thief", command),
            ("the thief can open the credential", file && fileIsCredential),
            ("the unlock file is stolen too", file && !fileIsCredential), ("the thief takes over its address", peers),
            ("the passphrase is guessed", passphrase), ("its TPM is stolen too", tpm),
            ("the thief also has the disk of \(partners), or takes over its address", !pairedHolders.isEmpty),
        ].filter(\.1).map(\.0)
        return ways.isEmpty ? "no value" : "no value, unless " + ways.joined(separator: ", or ")
    }

    package var pairedHolders: [LockHolder] { holders.filter(\.isPaired) }

    /// The openers of the default lock that have worked lately, in words.
    package var workingOpeners: [String] {
        (tpm && tpmFault == nil ? ["its TPM"] : []) + pairedHolders.filter { !$0.isSilent }.map(\.name)
    }

    package static func lossOfLastOpener(of manager: String) -> String {
        "\(manager) has no other opener, so it stores its key on its disk again, and a copy of that disk reveals every secret"
    }
}
