import Bytes

/// What a host offers to keep a manager's key off its disk.
package struct HostKeys {
    /// `nil`: the daemon runs no programs.
    package var tpm: (any TPM)?
    /// `nil`: a restart of the daemon needs an opener, as a boot does.
    package var memory: (any BootMemory)?

    package init(tpm: (any TPM)? = nil, memory: (any BootMemory)? = nil) {
        self.tpm = tpm
        self.memory = memory
    }
}

/// A host's security chip. On the loop's thread; each `done` is called once, never inside the call, and within a time limit.
package protocol TPM: AnyObject {
    var isPresent: Bool { get }
    /// Encrypts a short text into a credential that only this chip decrypts.
    func sealText(_ text: SecretBox, done: @escaping (UnlockOutput) -> Void)
    func openCredential(_ credential: Bytes, done: @escaping (UnlockOutput) -> Void)
}

/// One key that outlives the daemon but not the host's boot, and never reaches a disk.
package protocol BootMemory: AnyObject {
    func recallKey() -> SecretBox?
    func keepKey(_ key: SecretBox) throws(SystemError)
    func forgetKey()
}
