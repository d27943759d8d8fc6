import Bytes
import DriverContract
import Model
import Rotating
import Store
import TestSupport
import Wire

@testable import RequestSupport

extension Team {
    var dueRuns: [DriverOrHookRun] {
        var pacer = DriverAndHookPacer()
        return pacer.step(.tick, store: store, at: bench.manager.now, time: bench.manager.wallClock)
    }

    static func outputFiles(_ texts: [String: String]) -> DriverOutput.Files {
        texts.mapValues { SecretBox(SecretBytes(copying: Bytes(utf8: $0))) }
    }

    /// Ends each `obtain` that is due, as the shipped drivers would.
    @discardableResult
    func runDrivers() throws -> [DriverOrHookRun] {
        let manager = bench.manager
        let runs = dueRuns.filter { $0.call.program == .obtain }
        for run in runs {
            var texts = ["output/value": "value"]
            if run.secret.driverName == IdentityContract.issuer {
                texts["output/handle"] = "key-\(run.call.version)"
                texts["output/roots"] = #"{"kid":"key-\#(run.call.version)"}"#
            }
            let output = try DriverOutput(Self.outputFiles(texts), fields: [], start: manager.wallClock, hiding: [])
            let envelopes = ([run.secret] + store.members(of: run.secret)).map { _ in "envelope \(store.index)" }
            var result = run.rotationResult(output)
            result.sizes = envelopes.map { UInt64($0.utf8.count) }
            manager.advance(by: .milliseconds(1))
            let applied = manager.commit(.rotationResult(result), sealed: Bytes(utf8: envelopes.joined()))
            if let failure = applied.outcome.failure { throw failure }
        }
        return runs
    }
}
