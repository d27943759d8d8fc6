import Foundation
import Mutants
import TestSupport
import Testing

@Test func `every mutant's original text occurs exactly once in the sources`() throws {
    try #require(!Mutant.all.isEmpty)
    for file in Set(Mutant.all.map(\.file)).sorted() {
        let text = try String(contentsOf: Repository.root.appending(path: "Sources/\(file)"), encoding: .utf8)
        let woven = try Mutant.weave(text, of: file)
        #expect(woven != text && !woven.contains("PLANTED"))
    }
}

@Test func `every mutant has a unique name and can be planted`() {
    #expect(Set(Mutant.all.map(\.name)).count == Mutant.all.count)
    for mutant in Mutant.all { #expect(mutant.replacement.contains("PLANTED"), "\(mutant.name)") }
}
