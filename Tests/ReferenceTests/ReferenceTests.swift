import Metrics
import TestSupport
import Testing

/// The manual's reference, which is generated from the source. `Tools/reference --accept` rewrites it.
@Suite struct ReferenceTests {
    private static let generators: [String: @Sendable () throws -> ReferencePage] = [
        "Commands": CommandsPage.generate, "Drivers": DriversPage.generate, "ExitCodes": ExitCodesPage.generate,
        "Limits": LimitsPage.generate, "Metrics": MetricsPage.generate, "Problems": ProblemsPage.generate,
        "Settings": SettingsPage.generate, "StackFile": StackFilePage.generate,
    ]

    @Test(arguments: generators.keys.sorted())
    func `the reference page matches the source`(name: String) throws {
        let page = try Self.generators[name]!()
        let difference = try Story(at: "Sources/Manual/Reference/\(name).md").firstDifference(from: page.text)
        #expect(difference == nil, "run Tools/reference --accept")
    }

    @Test func `every key that the stack reader reads is described, and no other`() throws {
        let uses = try StackKeyUses()
        #expect(uses.readPaths.subtracting(StackKeyGroup.describedPaths).sorted() == [])
        #expect(StackKeyGroup.describedPaths.subtracting(uses.byPath.keys).sorted() == [])
    }

    @Test func `the sample stack takes the reader through every section`() throws {
        let uses = try StackKeyUses()
        #expect(uses.unvisitedSections == [])
        // A list's items are not sections, so the reader's source is searched for keys as well.
        let visited = Set(uses.byPath.keys.flatMap { [$0] + $0.split(separator: ".").map(String.init) })
        let written = try SourceFiles("Sources/Clients/Compose", named: "Reader")
            .captures(#"(?:\.(?:text|texts|boolean|number|bytes|milliseconds|mode|choice|items|pairs))\(\s*"([\w-]+)""#)
        #expect(written.count > 80)
        #expect(written.subtracting(visited).sorted() == [])
    }

    @Test func `every variable that conclave reads is described, and no other`() throws {
        let pattern = #"[vV]ariable(?:\(|: | = )"([A-Z][A-Z_]+)""#
        let read = try SourceFiles("Sources/Programs/conclave").captures(pattern)
            .union(SourceFiles("Sources/Clients/Client").captures(pattern))
        #expect(read.sorted() == SettingsPage.clientVariables.flatMap(\.names).sorted())
    }

    @Test func `the sample cluster has a series of every metric`() throws {
        let declared = try SourceFiles("Sources/Clients/Metrics").captures(#"Metric\(\s*"(\w+)""#)
        let sampled = MetricSamples.leader.metrics.filter { !$0.samples.isEmpty }.map(\.name)
        #expect(sampled.sorted() == declared.sorted())
    }

    @Test func `every exit code of a failure is described`() {
        #expect(ExitCodesPage.failureCodes.subtracting(ExitCodesPage.clientCodes.map(\.code)) == [])
    }
}
