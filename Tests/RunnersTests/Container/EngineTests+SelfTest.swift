import HTTP
import Model
import TestSupport
import Testing
import Text

@testable import ContainerRunning

extension EngineTests {
    @Test(arguments: RealEngines.kinds)
    func `a trial runs a container, and leaves no image and no mount`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let folder = node.scratch.folder("diagnose")
        let selfTest = EngineSelfTest(sockets: [.unix(path: node.socket)], folder: folder, host: node.host)
        defer { withExtendedLifetime(selfTest) {} }
        var outcome: EngineSelfTest.Outcome?
        selfTest.runSelfTest { outcome = $0 }
        node.wait { outcome != nil }
        #expect(outcome == EngineSelfTest.Outcome(engine: kind, failure: nil))
        let images = try node.ask(HTTPRequest(.get, "images", "json")).text
        #expect(!images.contains("conclave-trial") && !exists("\(folder)/trial"))
    }
}
