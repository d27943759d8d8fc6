import Foundation
import TestSupport
import Testing

/// Runs scenarios of `Tests/Hosts` with this run's programs.
func expectHostScenarios(_ names: String..., sourceLocation: SourceLocation = #_sourceLocation) throws {
    let finished = try run(
        Repository.root.appending(path: "Tests/Hosts/run").path, names,
        environment: ["CONCLAVE_BIN": productsFolder.path])
    #expect(finished.code == 0, "\(finished.all)", sourceLocation: sourceLocation)
}
