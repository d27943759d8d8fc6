import Compose
import TestSupport
import Testing

private let folder = VectorFolder(external: "stacks")

/// The rows of a table of tab-separated values, without its head.
private func rows(of file: String) throws -> [[String]] {
    try folder.text(file).split(separator: "\n").dropFirst().map { $0.split(separator: "\t").map(String.init) }
}

/// The files that Swarm takes, each with the variables that it needs.
private func acceptedFiles() throws -> [(number: String, text: String, variables: [String: String])] {
    let needs = try rows(of: "needs.tsv").filter { $0[1] == "variable" }
    let accepted = try rows(of: "expected.tsv").filter { $0[1] == "accepted" }.map { $0[0] }
    #expect(accepted.count > 100)
    return try accepted.map { number in
        var variables = ["HOME": "/home/user"]
        for row in needs where row[0] == number {
            let pair = row[2].split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            variables[String(pair[0])] = String(pair[1])
        }
        return (number, try folder.text("files/\(number).yml"), variables)
    }
}

@Test(.enabled(if: folder.exists, "\(folder.skipReason)"))
func `each public stack file that Swarm takes is taken`() throws {
    for (number, text, variables) in try acceptedFiles() {
        let read = ReadStack(text, variables: variables, envFile: "A=1")
        #expect(read.isTaken, "\(number): \(read.said)")
        #expect(!read.isTaken || ReadStack(read.whole, envFile: "A=1").definition.services == read.definition.services)
    }
}

@Test(.enabled(if: folder.exists, "\(folder.skipReason)"))
func `each public stack file gives its tasks the same variables after stack secure`() throws {
    var moved = 0
    for (number, text, variables) in try acceptedFiles() {
        let secured = try Secured(text, envFile: "A=1\nDB_PASSWORD=hunter2", variables: variables)
        #expect(try secured.keepsVariables(), "\(number)")
        #expect(secured.values.count == secured.found.credentials.count, "\(number): \(secured.left)")
        moved += secured.values.count
    }
    #expect(moved >= 49)
}
