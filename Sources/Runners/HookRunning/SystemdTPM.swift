import Bytes
import Platform
import Text

/// The host's TPM, through `systemd-creds`.
///
/// No measured state is bound, so that no update of the firmware or the kernel locks a manager out. But systemd 252 can't decrypt
/// what it has encrypted without any PCR. So this binds number 17, which an ordinary boot leaves alone, and no program can extend.
package final class SystemdTPM: TPM {
    private let runner: UnlockRunner
    private let files: any Files
    private let device: String?

    /// - Parameter device: systemd's `SYSTEMD_TPM2_DEVICE`; `nil`: the kernel's first.
    package init(_ runner: UnlockRunner, _ files: any Files, device: String?) {
        self.runner = runner
        self.files = files
        self.device = device
    }

    package var isPresent: Bool { device != nil || (try? files.status("/dev/tpmrm0")) != nil }

    package func sealText(_ text: SecretBox, done: @escaping (UnlockOutput) -> Void) {
        runCreds("encrypt --with-key=tpm2 --tpm2-pcrs=17", input: text, done: done)
    }

    package func openCredential(_ credential: Bytes, done: @escaping (UnlockOutput) -> Void) {
        runCreds("decrypt", input: SecretBox(SecretBytes(copying: credential)), done: done)
    }

    private func runCreds(_ words: String, input: SecretBox, done: @escaping (UnlockOutput) -> Void) {
        let chip = (device ?? "/dev/tpmrm0").shellQuoted
        runner.runLine(
            "exec systemd-creds --name=conclave --tpm2-device=\(chip) \(words) - -", input: input, done: done)
    }
}
