import Containers
import Model
import Testing
import Text

@Suite final class LocalNetworksTests {
    private var core = LocalNetworks(node: "node")
    private let first = TaskID(high: 1, low: 1)
    private let second = TaskID(high: 1, low: 2)

    @discardableResult
    private func submit(_ job: LocalNetworks.Job, _ number: Int) -> [LocalNetworks.Effect] {
        core.step(.submit(job, number: number))
    }

    /// Returns the effects of the last answer.
    private func answer(_ answers: EngineAnswer...) -> [LocalNetworks.Effect] {
        answers.map { core.step(.answered($0)) }.last ?? []
    }

    private func front(_ id: String) -> JSON {
        ["Id": JSON(id), "Name": "front", "Labels": ["conclave.network": "front"]]
    }
    private func list(_ ids: String...) -> EngineAnswer { .success(.array(ids.map(front))) }

    @Test func `jobs run one at a time`() {
        #expect(submit(.ensure(["front"], first), 1) == [.ask(.inspectNetwork("front"))])
        #expect(submit(.ensure(["front"], second), 2) == [])
        #expect(answer(.refused(404)) == [.ask(.createNetwork("front", node: "node"))])
        #expect(answer(.created("n1"), list("n1")) == [.ask(.inspectNetwork("front")), .finish(1, .done)])
        #expect(answer(.success(front("n1"))) == [.finish(2, .done)])
    }

    @Test func `a network is removed with its last user`() {
        for task in [first, second] { core.addUser(task, to: ["front"]) }
        #expect(submit(.leave(first), 1) == [.finish(1, .done)])
        submit(.leave(second), 2)
        #expect(answer(.success(front("n1")), list()) == [.ask(.removeNetwork("n1"))])
    }

    @Test(arguments: [("earlier", true), ("n1", false), ("front", false), ("", false)])
    func `only a container of an earlier network of the same name does not keep a network`(id: String, goes: Bool) {
        submit(.sweep, 1)
        let container: JSON = ["NetworkSettings": ["Networks": ["front": ["NetworkID": JSON(id)]]]]
        let next = answer(list("n1"), .success(front("n1")), .success([container]))
        #expect(next == [goes ? .ask(.removeNetwork("n1")) : .finish(1, .done)])
    }

    @Test func `a network stays if a task asks for it during a sweep`() {
        submit(.sweep, 1)
        #expect(answer(list("n1"), .success(front("n1"))) == [.ask(.listAttached(network: "front"))])
        submit(.ensure(["front"], first), 2)
        #expect(answer(list()) == [.ask(.inspectNetwork("front")), .finish(1, .done)])
    }

    @Test func `a daemon withdraws its network if another of that name is older`() {
        submit(.ensure(["front"], first), 1)
        #expect(answer(.refused(404), .created("n2"), list("n2", "n1")) == [.ask(.removeNetwork("n2"))])
        #expect(answer(.done, list("n1")) == [.finish(1, .done)])
    }

    @Test func `duplicates that stay are removed, newest first`() {
        submit(.ensure(["front"], first), 1)
        #expect(answer(.refused(400), list("n1", "n2")) == [.wait(.milliseconds(50))])
        for _ in 2...20 { #expect(answer(.done, list("n1", "n2")) == [.wait(.milliseconds(50))]) }
        #expect(answer(.done, list("n1", "n2")) == [.ask(.removeNetwork("n2"))])
        #expect(answer(.refused(403)) == [.ask(.removeNetwork("n1"))])
        #expect(answer(.done) == [.finish(1, .done)])
    }
}
