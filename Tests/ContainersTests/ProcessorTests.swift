import Containers
import Meanings
import Model
import Testing
import Text

struct ProcessorTests {
    private func isPassedOn(by processor: Processor, _ answers: EngineAnswer...) -> Bool {
        let container = TestContainer.preparing { $0.processor = processor }
        let refusal = ContainerLifecycle.Effect.reportPrepared(
            .failure(.wrongProcessor(TestContainer.image, processor)))
        return answers.map { container.answer($0) }.last == [.dropCredentials, refusal]
    }

    @Test func `a node tries an image for its processor's 32-bit programs, and one that names no processor`() {
        let all = ["amd64", "x86_64", "386", "arm64", "aarch64", "arm", "riscv64", ""]
        func tried(by processor: Processor) -> [String] {
            all.filter { !isPassedOn(by: processor, .success(["Architecture": JSON($0)])) }
        }
        #expect(tried(by: .amd64) == ["amd64", "x86_64", "386", ""])
        #expect(tried(by: .arm64) == ["arm64", "aarch64", "arm", ""])
    }

    @Test func `a host runs another processor's images only with an emulator that works in containers`() {
        let qemu = """
            enabled
            interpreter /usr/libexec/qemu-binfmt/aarch64-binfmt-P
            flags: POF
            offset 0
            magic 7f454c460201010000000000000000000200b700
            mask ffffffffffffff00fffffffffffffffffeffffff

            """
        let python = "enabled\ninterpreter /usr/bin/python3\nflags: F\noffset 0\nmagic a70d0d0a\n"
        func run(_ entry: String, status: String = "enabled\n") -> [String] {
            let emulators = Emulators(files: ["status": status, "one": entry, "python": python])
            return ["386", "arm64", "aarch64", "arm", "s390x", "unknown"].filter {
                emulators.run(imageFor: $0, on: .amd64)
            }
        }
        #expect(run(qemu) == ["386", "arm64", "aarch64", "unknown"])
        let bigEndian = qemu.replacing("7f454c460201", with: "7f454c460202").replacing("0200b700", with: "00020016")
        #expect(run(bigEndian) == ["386", "s390x", "unknown"])
        for refused in [
            run(qemu, status: "disabled\n"), run(qemu.replacing("enabled", with: "disabled")),
            run(qemu.replacing("POF", with: "PO")),
        ] {
            #expect(refused == ["386", "unknown"])
        }
    }

    @Test func `an index without the node's platform is told from a missing image`() {
        let lacking = EngineError.refused(status: 404, "no match for platform in manifest: not found")
        #expect(isPassedOn(by: .arm64, .refused(404), .failure(lacking)))
        #expect(!isPassedOn(by: .arm64, .refused(404), .failure(.refused(status: 404, "manifest unknown"))))
    }
}
