import Meanings
import Model
import Testing
import Wire

@testable import conclave

@Suite struct PathMatrixTests {
    private static func node(_ number: Int) -> NodeID { NodeID(high: 1, low: UInt64(number)) }

    @Test(arguments: [1, 16, 17, 50, 300])
    func `any two nodes meet in a turn of bounded size`(count: Int) {
        let nodes = (0..<count).map(Self.node)
        let turns = PathMatrix.turns(of: nodes).map(Set.init)
        #expect(turns.allSatisfy { $0.count <= CheckPaths.mostPeers })
        #expect(nodes.allSatisfy { node in Set(turns.filter { $0.contains(node) }.joined()).count == count })
    }

    @Test func `an older node is no fault, and a node's words reach no terminal as control codes`() {
        var matrix = PathMatrix(["m1", "w1"].enumerated().map { PathMatrix.Member(id: Self.node($0), name: $1) })
        matrix.addReport(PathReport(failure: Failure(.unimplemented, "it is older")), of: Self.node(1))
        #expect(matrix.isSound && matrix.causeLines == "node w1: its paths were not tested: it is older\n")
        var report = PathReport { $0.faults = [Fault(.firewallDrops, text: "cut\u{1b}[2J", advice: "run: a\nb")] }
        report.paths = [TriedPath { ($0.nodeID, $0.brokenStep) = (Self.node(1), "ports") }]
        matrix.addReport(report, of: Self.node(0))
        #expect(!matrix.isSound && !matrix.text.contains("\u{1b}") && !matrix.text.contains("run: a"))
        #expect(matrix.text.split(separator: "\n")[1].split(separator: " ") == ["m1", "-", "ports"])
    }

    @Test func `a shared network's differences from a stack's declaration are named`() {
        let held = Network { $0.isLocal = true }
        let wanted = NetworkSpec { ($0.isInternal, $0.driver) = (true, "overlay") }
        #expect(StackNetworks.differences(of: held, from: wanted) == ["not internal", "local to each node"])
        #expect(StackNetworks.differences(of: held, from: NetworkSpec()) == [])
    }
}
