import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Applying
@testable import Reporting
@testable import Store
@testable import StoreSupport

@Test(arguments: [
    (false, "nginx", true), (true, "nginx", false), (false, Reaction.certificateCheck, false),
])
func `a service is told of nodes that can't show its verify the new files`(shows: Bool, check: String, isTold: Bool)
    throws
{
    var fixture = StoreFixture()
    var node = try #require(fixture.store.allNodes.first)
    node.description = NodeDescription { ($0.runners, $0.showsStaged) = (["process"], shows) }
    fixture.store.transact(ApplyContext(index: fixture.store.index, time: .zero)) { $0.put(node, spec: false) }
    _ = fixture.secret("db")
    var spec = fixture.spec("web", [fixture.reference("db")])
    spec.task?.program?.reaction = Reaction { $0.verify = [check] }
    let command = Command.createService(CreateService { ($0.id, $0.spec) = (ServiceID(high: 7, low: 1), spec) })
    let (after, changes) = try fixture.store.previewing(Proposal(command, at: .zero), sealed: [])
    #expect(Caveats(after).text(of: changes).contains("the verify of service web finds new files only in") == isTold)
}

@Test(arguments: [(#"password: {{- secret "db"}}"#, true), (#"{{ with secret "kv/db" }} {{.Name}} {"#, false)])
func `a config that names a secret and is no template gets a warning`(text: String, isTold: Bool) throws {
    let create = CreateConfig {
        ($0.id, $0.spec, $0.data) = (ConfigID(high: 7, low: 1), ConfigSpec { $0.name = "app" }, Bytes(utf8: text))
    }
    let (after, changes) = try StoreFixture().store.previewing(Proposal(.createConfig(create), at: .zero), sealed: [])
    #expect(Caveats(after).text(of: changes).contains("config app is not a template") == isTold)
}
