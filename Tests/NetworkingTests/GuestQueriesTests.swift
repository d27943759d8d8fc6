import Model
import Testing
import Wire

@testable import Networking

@Suite struct GuestQueriesTests {
    private func rules(_ names: [String], isAttachable: Bool = true, hasGuest: Bool = true) -> [Substring] {
        var (scene, network) = (Scene(), Scene.network())
        network.spec?.isAttachable = isAttachable
        scene.view.takeRows([NetworkRow { $0.network = network }], beginsSession: false)
        scene.addService(2, names)
        scene.setOwnTask(3, of: 2, in: [network])
        let text = GuestQueries(scene.plan, hosting: hasGuest ? [network.id] : []).text
        return text.split(separator: "\n").filter { $0.hasPrefix("add rule") }
    }

    @Test func `a question is matched in any case, and is asked from the guests' range`() {
        let found = rules(["Web"]).filter { $0.contains(" @th,160,40 & 0xffdfdfdfff == 0x0357454200 ") }
        #expect(found.count == 2)
        #expect(found.last?.hasSuffix("snat ip to \(Subnet(Scene.address(0), prefix: 24).guests.base)") == true)
    }

    @Test func `a long name is matched to its end`() {
        #expect(rules(["0123456789abcdef"]).contains { $0.contains(" @th,288,16 & 0xdfff == 0x4600 ") })
    }

    @Test func `a name that could be a public one is left to the host's resolvers`() {
        #expect(rules(["web", "deb.debian.org"]) == rules(["web"]))
    }

    @Test func `no query is touched unless an attachable network has a guest`() {
        #expect(rules(["web"], hasGuest: false).isEmpty && rules(["web"], isAttachable: false).isEmpty)
    }
}
