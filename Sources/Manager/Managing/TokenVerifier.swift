import Bytes
import DriverContract
import Meanings
import Model
import Platform
import Queries
import Store

/// Has `conclave-driver` verify the signatures of OIDC tokens, since the daemon has no TLS and parses no stranger's JSON.
///
/// Strangers send these tokens. So few are verified at once, and the addresses that wait take turns.
final class TokenVerifier {
    typealias Done = (Result<TokenClaims, Failure>) -> Void

    private struct Job {
        let token: SecretBox
        let issuer: String
        let host: String
        let hooks: any Hooks
        let done: Done
    }

    private let time: any Time
    private var waiting: [Job] = []
    private var running = 0
    /// Each issuer's public keys, as the program has written them.
    private var keys: [String: (list: SecretBox, fetched: Moment)] = [:]

    private static let mostRunning = 2
    private static let mostWaiting = 64
    /// How long an issuer's keys are trusted, and how soon a token that names another key has them fetched again.
    private static let keyLife = Duration.seconds(600)
    private static let fetchPause = Duration.seconds(10)

    init(_ time: any Time) { self.time = time }

    /// - Parameter done: never called inside this call.
    func verifyToken(
        _ token: SecretBox, of issuer: String, from host: String, by hooks: (any Hooks)?, done: @escaping Done
    ) {
        guard let hooks, token.count <= StoreLimits.tokenBytes else {
            let failure = Failure(
                .denied, "the token can't be verified",
                why: hooks == nil ? "this manager runs no programs" : "it is over 16 KiB")
            return time.atEndOfTurn { done(.failure(failure)) }
        }
        waiting.append(Job(token: token, issuer: issuer, host: host, hooks: hooks, done: done))
        if waiting.count > Self.mostWaiting, let index = firstIndex(ofHostWith: >) {
            let oldest = waiting.remove(at: index)
            time.atEndOfTurn {
                oldest.done(.failure(Failure(.unavailable, "too many tokens wait to be verified", try: "again")))
            }
        }
        startNext()
    }

    /// The oldest job of the address that has the most, or the fewest.
    private func firstIndex(ofHostWith isBetter: (Int, Int) -> Bool) -> Int? {
        let counts = Dictionary(waiting.map { ($0.host, 1) }, uniquingKeysWith: +)
        return waiting.indices.min { isBetter(counts[waiting[$0].host] ?? 0, counts[waiting[$1].host] ?? 0) }
    }

    private func startNext() {
        guard running < Self.mostRunning, let index = firstIndex(ofHostWith: <) else { return }
        let job = waiting.remove(at: index)
        keys = keys.filter { time.now - $0.value.fetched < Self.keyLife }
        let known = keys[job.issuer]
        let mayFetch = known.map { time.now - $0.fetched >= Self.fetchPause } ?? true
        var launch = HookLaunch(
            hook: TokenContract.name, program: "verify",
            environment: ["\(TokenContract.issuer)=\(job.issuer)"]
                + (mayFetch ? ["\(TokenContract.mayFetch)=yes"] : []),
            value: job.token)
        let claims = "output/claims"
        let list = "output/\(TokenContract.keys)"
        launch.isOfDriver = true
        launch.usesProxy = true
        launch.collected = [claims, list]
        if let known { launch.files = [("values/\(TokenContract.keys)", known.list)] }
        running += 1
        _ = job.hooks.runHook(launch) { [self] end in
            running -= 1
            if let fetched = end.files[list] { keys[job.issuer] = (fetched, time.now) }
            if let fault = end.failure {
                job.done(.failure(Self.failure(fault, isRefusal: end.isRefusal)))
            } else {
                job.done(.success(TokenClaims(lines: end.files[claims].map(Self.text) ?? "")))
            }
            startNext()
        }
    }

    private static func text(_ file: SecretBox) -> String {
        file.lend { bytes in unsafe bytes.borrow { unsafe String(decoding: $0, as: UTF8.self) } }
    }

    private static func failure(_ fault: Fault, isRefusal: Bool) -> Failure {
        let (cause, advice) = fault.output.causeAndAdvice
        return Failure(
            isRefusal ? .denied : .unavailable, isRefusal ? "the token is not accepted" : "the token can't be verified",
            why: cause.isEmpty ? fault.text : cause.revealed, try: advice.revealed)
    }
}
