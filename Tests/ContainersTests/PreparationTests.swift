import Containers
import Meanings
import Model
import Testing
import Text
import Wire

@Suite struct PreparationTests {
    @Test func `a missing image is pulled, and the credentials are dropped after it`() {
        let container = TestContainer.preparing()
        #expect(container.answer(.refused(404)) == [.ask(.pullImage(TestContainer.image))])
        #expect(container.answer(.success("sha256:9")) == [.ask(.inspectImage(TestContainer.image))])
        let image = EngineAnswer.success(["RepoDigests": ["app@sha256:8", "app@sha256:9"]])
        #expect(container.answer(image) == [.dropCredentials, .begin(.ensureNetworks([]))])
        container.answer(.done)
        container.step(.recordCreated(true))
        var prepared = PreparedTask()
        prepared.containerID = "c1"
        prepared.imageDigest = "app@sha256:9"
        prepared.imageFetched = true
        #expect(container.answer(.created("c1")).last == .reportPrepared(.success(prepared)))
    }

    @Test func `a pull that is no longer wanted ends the preparation at once`() {
        let container = TestContainer.preparing()
        container.answer(.refused(404))
        #expect(container.step(.abandonPull) == [.dropCredentials, .reportPrepared(.failure(.abandoned))])
        #expect(container.answer(.success("sha256:9")) == [])
    }

    /// Carries a preparation on from its image to its result.
    private func result(of container: TestContainer) -> PreparedTask? {
        container.answer(.done)
        container.step(.recordCreated(true))
        guard case .reportPrepared(let result)? = container.answer(.created("c1")).last else { return nil }
        return try? result.get()
    }

    @Test(arguments: [true, false])
    func `an image of Podman has its health check, and is pinned only by its index`(isKnown: Bool) throws {
        let container = TestContainer.preparing { $0.isForPodman = true }
        #expect(container.answer(.refused(404), .done, .done) == [.ask(.inspectPodmanImage(TestContainer.image))])
        let image: JSON = [
            "Id": "12", "Digest": "sha256:8", "RepoDigests": ["app@sha256:8", "app@sha256:9"],
            "Healthcheck": ["Test": ["CMD", "true"]],
        ]
        let search = ContainerLifecycle.Operation.findIndex(image: "12", digests: ["sha256:8", "sha256:9"])
        #expect(container.answer(.success(image)) == [.begin(search)])
        container.answer(isKnown ? .success("sha256:9") : .done)
        let prepared = try #require(result(of: container))
        #expect(prepared.health?.test == ["CMD", "true"])
        #expect(prepared.imageFetched == isKnown)
        #expect((prepared.imageDigest == "app@sha256:9") == isKnown)
    }

    @Test(arguments: [("429 Too Many Requests", "rate limit"), ("unauthorized", "stale"), ("no route", "runs: no")])
    func `a task that falls back to the local image says why`(said: String, named: String) throws {
        let container = TestContainer.preparing { $0.resolvesTag = true }
        container.answer(.created("sha256:1"), .failure(.refused(status: 500, said)))
        let warning = try #require(result(of: container)).imageWarning
        #expect(warning.hasPrefix("app:2 was not resolved") && warning.contains(named) && warning.hasSuffix(said))
    }

    @Test func `a taken name is also recognised by Podman's words`() {
        let refusal = EngineError.refused(status: 500, "creating container storage: that name is already in use")
        #expect(TestContainer.creating().answer(.failure(refusal)) == [.ask(.removeContainer("web"))])
    }

    @Test func `a failed pull fails the task only if the node lacks the image`() {
        let local = TestContainer.preparing { $0.resolvesTag = true }
        #expect(local.answer(.created("sha256:1")) == [.ask(.pullImage(TestContainer.image))])
        #expect(local.answer(.refused(500)).last == .begin(.ensureNetworks([])))
        let error = EngineError.refused(status: 500, "image app:2 can't be fetched: no")
        let effects = TestContainer.preparing().answer(.refused(404), .refused(500))
        #expect(effects == [.dropCredentials, .reportPrepared(.failure(.engine(error)))])
    }

    @Test func `only a named volume is created, and a refusal is retried once`() {
        let anonymous = Mount { $0.type = .volume }
        var named = anonymous
        named.source = "data"
        let container = TestContainer.preparing { $0.mounts = [anonymous, named] }
        #expect(container.answer(.done, .done) == [.begin(.checkMounts([anonymous, named]))])
        #expect(container.answer(.done) == [.ask(.createVolume(named))])
        #expect(container.answer(.refused(500)) == [.ask(.createVolume(named))])
        let error = EngineError.refused(status: 500, "the volume data can't be created: no")
        #expect(container.answer(.refused(500)) == [.reportPrepared(.failure(.engine(error)))])
    }

    @Test func `no container is created without a record`() {
        let container = TestContainer.preparing()
        #expect(container.answer(.done, .done) == [.createRecord(record("boot now"))])
        #expect(container.step(.recordCreated(false)) == [.reportPrepared(.failure(.recordNotWritten))])
    }

    @Test func `a leftover that holds the name is removed once`() {
        let container = TestContainer.creating()
        #expect(container.answer(.refused(409)) == [.ask(.removeContainer("web"))])
        container.answer(.silence)
        #expect(container.step(.recordCreated(true)) == [.ask(.createContainer(name: "web", body: .null))])
        #expect(container.answer(.refused(409)) == [.reportPrepared(.failure(.engine(.refused(status: 409, "no"))))])
    }

    @Test func `the ID is recorded before further networks are joined`() {
        let networks = ["front", "back"].map { name in NetworkAttachment { $0.network = name } }
        let container = TestContainer.creating {
            $0.networks = networks
            $0.firstNetwork = "front"
        }
        let effects = container.answer(.created("c1"))
        #expect(effects == [.saveRecord(record("boot now", "id c1")), .ask(.connectContainer("c1", networks[1]))])
    }
}
