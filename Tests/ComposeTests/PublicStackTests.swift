import Compose
import TestSupport
import Testing

private let folder = VectorFolder(external: "stacks")

/// The rows of a table of tab-separated values, without its head.
private func rows(of file: String) throws -> [[String]] {
    try folder.text(file).split(separator: "\n").dropFirst().map { $0.split(separator: "\t").map(String.init) }
}

@Test(.enabled(if: folder.exists, "\(folder.skipReason)"))
func `each public stack file that Swarm takes is taken`() throws {
    let needs = try rows(of: "needs.tsv").filter { $0[1] == "variable" }
    let accepted = try rows(of: "expected.tsv").filter { $0[1] == "accepted" }.map { $0[0] }
    #expect(accepted.count > 100)
    for number in accepted {
        var variables = ["HOME": "/home/user"]
        for row in needs where row[0] == number {
            let pair = row[2].split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            variables[String(pair[0])] = String(pair[1])
        }
        let read = ReadStack(try folder.text("files/\(number).yml"), variables: variables, envFile: "A=1")
        #expect(read.isTaken, "\(number): \(read.said)")
        #expect(!read.isTaken || ReadStack(read.whole, envFile: "A=1").definition.services == read.definition.services)
    }
}
