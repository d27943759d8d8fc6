import Bytes
import Model
import Platform

/// A host's security chip, and its memory for one boot, as one process sees them.
final class SimulatedHostKeys: TPM, BootMemory {
    private let process: SimulatedProcess
    private var host: SimulatedHost { process.host }

    init(_ process: SimulatedProcess) { self.process = process }

    var isPresent: Bool { host.tpm != nil }

    func sealText(_ text: SecretBox, done: @escaping (UnlockOutput) -> Void) {
        let credential = Bytes(utf8: "credential-\(process.random())")
        host.tpm?[credential] = text
        answer(isPresent ? .text(SecretBox(SecretBytes(copying: credential))) : .failure("there is no TPM"), done)
    }

    func openCredential(_ credential: Bytes, done: @escaping (UnlockOutput) -> Void) {
        answer(host.tpm?[credential].map(UnlockOutput.text) ?? .failure("the TPM does not know that"), done)
    }

    private func answer(_ output: UnlockOutput, _ done: @escaping (UnlockOutput) -> Void) {
        process.world.plan(after: 50_000 + process.world.below(500_000), in: process) { done(output) }
    }

    func recallKey() -> SecretBox? { host.bootKey }
    func keepKey(_ key: SecretBox) { host.bootKey = key }
    func forgetKey() { host.bootKey = nil }
}
