import DockerSpecs
import Model
import Testing
import Text

@Suite struct ForcedUpdateTests {
    @Test(arguments: [("app:1", 0, 0), ("app:1@\(digest)", 1, 0), ("app:1", 1, 1)])
    func `only a forced update with a bare tag has the tag looked up again`(image: String, force: Int, lookup: Int)
        throws
    {
        func body(_ image: String, _ force: Int) -> JSON {
            ["Name": "a", "TaskTemplate": ["ContainerSpec": ["Image": .string(image)], "ForceUpdate": JSON(force)]]
        }
        let spec = try ServiceSpec(apiJSON: body("app:1", 0), held: nil, networks: []).updated(body(image, force))
        #expect(spec.task?.container?.lookup == UInt64(lookup))
    }
}
