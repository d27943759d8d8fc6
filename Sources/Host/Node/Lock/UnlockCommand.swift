import Bytes
import Cryptography
import Model
import Platform
import Sealing

/// A manager's unlock command: when it runs, and why it last failed to open the keyring.
///
/// A locked manager repeats it until it is unlocked in any way. A running one tries it every hour, so that a cleared TPM is
/// found before the next power cut.
final class UnlockCommand {
    /// Empty: there is none.
    let line: String
    private let runner: (any UnlockCommands)?
    private let environment: any Environment
    private(set) var fault: Fault?
    private var failures = 0
    private var isRunning = false
    private var due = Moment.zero

    private static let checkPause = Duration.seconds(3600)

    init(_ line: String, _ runner: (any UnlockCommands)?, _ environment: any Environment) {
        self.line = line
        self.runner = runner
        self.environment = environment
    }

    var isDue: Bool { !line.isEmpty && !isRunning && due <= environment.time.now }

    func checkSoon() { due = .zero }

    /// Runs the command, and finds the slot that its output opens.
    ///
    /// - Parameter longestPause: before the next attempt, if this one fails.
    func findKey(among slots: [KeySlot], longestPause: Duration, done: @escaping (AgreementKey?) -> Void) {
        func finish(_ key: AgreementKey?, _ fault: Fault?) {
            self.fault = fault
            isRunning = false
            let backoff = Backoff(from: .seconds(1), upTo: longestPause).doubled(times: failures)
            due = environment.time.now + (key == nil ? backoff.pause : Self.checkPause)
            failures = key == nil ? failures + 1 : 0
            done(key)
        }
        isRunning = true
        readOutput { [self] output in
            switch output {
            case .failure(let fault): finish(nil, fault)
            case .text(let text):
                environment.work.job {
                    try? KeySlot.findKey(for: text, among: slots)
                } done: { key in
                    let isSetUp = slots.contains { $0.kind == .command }
                    finish(key, key != nil ? nil : isSetUp ? "its output has changed" : "it has not been set up")
                }
            }
        }
    }

    /// Runs the command twice, and returns the public key that its output stands for.
    func findSteadyKey(done: @escaping (Result<PublicKey, Failure>) -> Void) {
        readOutput { [self] first in
            if case .failure(let why) = first { fault = why }
            guard case .text(let text) = first else { return done(.failure(Self.failure(first))) }
            guard let key = KeySlot.fileKey(of: text)?.publicKey else {
                let fault: Fault = "it prints less than \(KeySlot.leastFileBytes) bytes, which could be guessed"
                return done(.failure(Self.failure(.failure(fault))))
            }
            readOutput { second in
                guard case .text(let again) = second else { return done(.failure(Self.failure(second))) }
                let isSame = KeySlot.fileKey(of: again)?.publicKey == key
                done(isSame ? .success(key) : .failure(Self.failure(.failure("it prints something else each time"))))
            }
        }
    }

    private func readOutput(_ done: @escaping (UnlockOutput) -> Void) {
        guard let runner else { return environment.time.atEndOfTurn { done(.failure("this daemon runs no programs")) } }
        runner.runUnlockCommand(line, done: done)
    }

    static func failure(_ output: UnlockOutput) -> Failure {
        let why = if case .failure(let fault) = output { fault.revealed } else { "" }
        return Failure(
            .invalid, "the unlock command failed its test, and nothing was changed", why: why,
            try: "a command that prints the same 32 random bytes each time, such as clevis decrypt <FILE")
    }
}
