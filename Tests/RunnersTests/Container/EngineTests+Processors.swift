import Bytes
import Glibc
import Meanings
import Model
import Platform
import Testing
import Text

@testable import ContainerRunning

extension EngineTests {
    @Test(arguments: RealEngines.kinds)
    func `an image for another processor is refused only if its task may be passed on`(_ kind: String) throws {
        let node = try ContainerNode(socket: RealEngines.socket(kind))
        let (folder, said) = (RealEngines.folder(kind), "\(node.scratch.path)/said")
        let port = try #require(text("\(folder)/registry"))
        guard let registry = unsafe popen("\(RealEngines.tools)/Fixtures/registry \(port) /dev/null >\(said)", "we")
        else {
            throw SystemError("start", "Tools/Fixtures/registry", code: errno, detail: "popen has failed")
        }
        defer { unsafe pclose(registry) }
        unsafe fputs("ann x\nplatforms /bin/busybox /bin/busybox\n", registry)
        unsafe fflush(registry)
        try #require(node.eventually { text(said)?.hasSuffix("published\n") == true })

        let login = Base64.text(Bytes(utf8: #"{"username":"ann","password":"x"}"#))

        func refusal(of tag: String, mayPassOn: Bool) throws -> FaultReason? {
            var launch = try node.launch("true", image: "127.0.0.1:\(port)/busybox:\(tag)")
            launch.mayPassOn = mayPassOn
            do {
                try node.prepare(launch, credentials: SecretBox(SecretBytes(copying: Bytes(utf8: login))))
                return nil
            } catch let error as SystemError {
                return error.fault.reason
            }
        }
        let other = Processor.own == .amd64 ? "arm64" : "amd64"
        #expect(try refusal(of: "both", mayPassOn: true) == nil)
        #expect(try refusal(of: "\(other)-index", mayPassOn: true) == .wrongProcessor)
        #expect(try refusal(of: "\(other)-index", mayPassOn: false)?.isOfNode == false)
        #expect(try refusal(of: other, mayPassOn: true) == .wrongProcessor)
        #expect(try refusal(of: other, mayPassOn: false) == nil)

        // The image is on the node by now.
        var successor = try node.launch("true", image: "127.0.0.1:\(port)/busybox:\(other)")
        successor.predecessorImage = "centos"
        let failure = try #require(node.prove(successor))
        let error = failure.error
        #expect(failure.isNoPull)
        #expect(error.detail.hasPrefix("it is built for \(other)") && !error.fault.reason.isOfNode)
        successor.predecessorImage = "127.0.0.1:\(port)/busybox:\(other)"
        #expect(node.prove(successor) == nil)
        successor.predecessorImage = ""
        node.scratch.write("emulators/status", "enabled\n")
        node.scratch.write("emulators/any", "enabled\ninterpreter /qemu\nflags: F\noffset 0\nmagic 7f454c46\n")
        #expect(node.prove(successor) == nil)
    }
}
