import Model
import Testing
import Text

@testable import Containers

@Test func `the starter runs what the engine would have run`() {
    let image = ContainerCommand(["Entrypoint": ["entry"], "Cmd": ["usual"]])
    let cases: [(body: JSON, words: JSON)] = [
        (["Image": "a"], ["entry", "usual"]), (["Cmd": ["own"]], ["entry", "own"]),
        (["Entrypoint": ["other"]], ["other"]), (["Entrypoint": [""], "Cmd": ["own"]], ["own"]),
    ]
    for (body, words) in cases {
        var needs = ContainerNeeds(name: "web", image: ImageName("a"))
        needs.body = body
        needs.insertStarter(before: image)
        #expect(needs.body == body)
        needs.starter = ["/start", "--"]
        needs.insertStarter(before: image)
        #expect(needs.body["Entrypoint"] == ["/start", "--"] && needs.body["Cmd"] == words)
    }
}
