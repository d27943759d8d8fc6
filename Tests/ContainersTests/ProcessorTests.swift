import Containers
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

    @Test func `an index without the node's platform is told from a missing image`() {
        let lacking = EngineError.refused(status: 404, "no match for platform in manifest: not found")
        #expect(isPassedOn(by: .arm64, .refused(404), .failure(lacking)))
        #expect(!isPassedOn(by: .arm64, .refused(404), .failure(.refused(status: 404, "manifest unknown"))))
    }
}
