import Containers
import Model
import Testing
import Text
import Wire

/// The image that runs changes only when somebody asks (M6).
struct EarlierImageTests {
    private let rebuilt = EngineAnswer.success(["Id": "sha256:2"])
    private let kept = EngineAnswer.success(["Id": "sha256:1"])

    private func preparing(after image: String, isFallback: Bool = false) -> TestContainer {
        TestContainer.preparing { needs in
            (needs.resolvesTag, needs.body) = (true, ["Image": "app:2"])
            needs.earlierImage = EarlierImage { ($0.image, $0.isFallback) = (image, isFallback) }
        }
    }

    private func creation(of image: String) -> [ContainerLifecycle.Effect] {
        [.ask(.createContainer(name: "web", body: ["Image": JSON(image)]))]
    }

    @Test(arguments: [false, true])
    func `a restart runs its predecessor's image, without a pull`(isRebuilt: Bool) {
        let container = preparing(after: "sha256:1")
        if isRebuilt { #expect(container.answer(rebuilt) == [.ask(.inspectImage(ImageName("sha256:1")))]) }
        container.answer(kept, .done)
        #expect(container.step(.recordCreated(true)) == creation(of: isRebuilt ? "sha256:1" : "app:2"))
    }

    @Test func `a node that lacks the predecessor's image resolves the tag`() {
        #expect(preparing(after: "sha256:1").answer(rebuilt, .refused(404)) == [.ask(.pullImage(TestContainer.image))])
    }

    @Test func `a registry that is away leaves the digest, which the engine may know without its name`() {
        let container = preparing(after: "app@sha256:1", isFallback: true)
        #expect(container.answer(rebuilt, .refused(429)) == [.ask(.inspectImage(ImageName("app@sha256:1")))])
        container.answer(.refused(404), kept, .done)
        #expect(container.step(.recordCreated(true)) == creation(of: "sha256:1"))
    }

    @Test func `a pinned image is looked for by its bare digest before it is pulled`() {
        let pinned = ImageName("app:2@sha256:1")
        let container = TestContainer.preparing { $0.image = pinned }
        #expect(container.answer(.refused(404)) == [.ask(.inspectImage(ImageName("sha256:1")))])
        #expect(container.answer(.refused(404)) == [.ask(.pullImage(pinned))])
    }
}
