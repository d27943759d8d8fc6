import Simulator
import TestSupport
import Testing

/// More by `Tools/simulate --pairs` and `--stories`.
struct DataStoryTests {
    /// Each story that has ever failed, with its seed.
    private static let onceFailed: [(events: String, seed: UInt64)] = [
        ("rotation,rotation,rotation,rotation,week", 2), ("new-image,rollback", 2), ("reinstall", 2), ("lost-state", 2),
        ("late-disk", 2), ("restore", 2), ("remade-folder,crash", 2), ("new-variable,partition", 2),
        ("drain,restore", 331), ("redeploy,rebuilt-tag", 295), ("same-deploy,slow-pull", 18),
        ("failing-mount,crash", 2),
        ("failing-mount,rotation", 2),
        ("failing-mount,rotation", 10308),
        ("new-files,partition", 89), ("scaling,restore", 187), ("redeploy,same-deploy,scaling,remade-folder", 134),
        ("lost-state,restore,new-leader,restore,new-leader,crash,new-variable", 24),
        ("rotation,removal,rebuilt-tag,rollback,scaling,drain,scaling,restore", 59),
        ("new-files,backup,new-image,redeploy,drain", 112), ("new-leader,removal,restore,redeploy,late-disk,move", 248),
        ("new-leader,new-variable,rollback,new-image,removal,missing-share,partition,drain", 103),
        ("backup,taken-port,new-leader,redeploy,taken-port,crash", 2397),
    ]

    @Test(arguments: onceFailed)
    func `a story that once lost data, or never ended, keeps all demands`(events: String, seed: UInt64) throws {
        let story = DataStory(try #require(StoryEvent.list(named: events)), seed: seed)
        #expect(throws: Never.self) { try story.play() }
    }

    @Test(arguments: ["stop,restart", "new-image,stop"])
    func `a stack that is stopped or restarted keeps its data`(events: String) throws {
        let story = DataStory(try #require(StoryEvent.list(named: events)), seed: 2)
        #expect(throws: Never.self) { try story.play() }
    }

    @Test(arguments: Effort.seeds(UInt64(1)...8))
    func `a seeded story about data keeps all demands`(seed: UInt64) {
        #expect(throws: Never.self) { try DataStory(StoryEvent.story(seed: seed), seed: seed).play() }
    }
}
