import Meanings
import Model
import NameService
import Testing
import Wire

@testable import Networking

/// Network 1 is shared. Task 11 of stack `mail` is also on network 2, which it searches last.
@Suite struct SharedNamesTests {
    private var scene = Scene()

    init() {
        let networks = [Scene.network(1), Scene.network(2, isInternal: true)]
        scene.view.takeRows([NetworkRow { $0.network = networks[1] }], beginsSession: false)
        scene.setOwnTask(11, of: 2, in: networks)
        scene.tasks[0].serviceID = ServiceID(high: 3, low: 2)
        addService(2, of: "mail", on: 1, ["mail_app"])
    }

    private mutating func addService(
        _ number: UInt64, of stack: String, on network: UInt32, _ names: [String],
        _ edit: (inout ServiceEndpoint) -> Void = { _ in }
    ) {
        var service = ServiceEndpoint {
            ($0.serviceID, $0.name, $0.stack) = (ServiceID(high: 3, low: number), names[0], stack)
        }
        service.networks = [
            ServiceNames {
                ($0.networkID, $0.names, $0.virtualAddress) = (
                    Scene.network(network).id, names, Scene.address(number, in: network).rawValue
                )
            }
        ]
        edit(&service)
        scene.view.takeRows([NetworkRow { $0.service = service }], beginsSession: false)
    }

    /// The last bytes of the addresses; `nil`: the name is asked of the host's resolvers.
    private func answer(_ name: String) -> [UInt32]? {
        let table = scene.plan.names
        return table.clients[0].zones.lazy.compactMap { table.zones[$0].records[name] }.first?.map { $0 & 255 }.sorted()
    }

    @Test(arguments: [1, 2] as [UInt32])
    mutating func `a name of the own stack wins on any network, also without a ready task`(_ network: UInt32) {
        addService(3, of: "mail", on: network, ["mail_db", "db"]) { $0.hostname = "Primary" }
        addService(4, of: "shop", on: 1, ["shop_db", "db", "mail_db", "primary", "cache"])
        scene.setTask(14, of: 4, on: 2)
        #expect(answer("db") == [3] && answer("mail_db") == [3] && answer("tasks.db") == [] && answer("primary") == [])
        #expect(answer("shop_db") == [4] && answer("cache") == [4] && answer("tasks.cache") == [14])
    }

    @Test mutating func `a link leads to the own stack's service too`() {
        addService(2, of: "mail", on: 1, ["mail_app"]) { $0.links = ["db:database"] }
        addService(3, of: "mail", on: 2, ["mail_db", "db"])
        addService(4, of: "shop", on: 1, ["shop_db", "db"])
        #expect(answer("database") == [3])
    }

    @Test(arguments: ["mail", "shop"])
    mutating func `a private name resolves only for its own stack`(_ stack: String) {
        addService(4, of: stack, on: 1, ["\(stack)_db", "smtp.example.com"]) {
            $0.privateNames = ["smtp.example.com", "pop.example.com"]
        }
        var row = Scene.row(14, of: 4, on: 2, .ready)
        (row.task!.names, row.task!.privateNames) = (["task14", "pop.example.com"], ["pop.example.com"])
        scene.view.takeRows([row], beginsSession: false)
        #expect(
            [answer("smtp.example.com"), answer("pop.example.com")] == (stack == "mail" ? [[4], [14]] : [nil, nil]))
    }

    @Test mutating func `a task whose stack was removed gets no neighbour's short name while it stops`() {
        addService(4, of: "shop", on: 1, ["shop_db", "db"])
        addService(5, of: "mail", on: 2, ["mail_cache", "cache"])
        scene.tasks[0].serviceName = "mail_app"
        scene.view.takeRows([NetworkRow(removing: .service(scene.tasks[0].serviceID))], beginsSession: false)
        #expect([answer("db"), answer("tasks.db"), answer("shop_db"), answer("cache")] == [nil, nil, [4], [5]])
    }

    @Test(arguments: ["mail", "shop"])
    mutating func `a domain name leads to its service, whatever names another one has`(_ stack: String) {
        let taken = ["db.bank.conclave.internal", "bank.conclave.internal", "gone.conclave.internal"]
        addService(3, of: "bank", on: 1, ["Bank_db"])
        addService(4, of: stack, on: 1, ["\(stack)_db"] + taken) { $0.hostname = taken[0] }
        addService(5, of: "bank", on: 1, ["bank_tasks"])
        var row = Scene.row(14, of: 4, on: 2, .ready)
        row.task!.names = ["task14"] + taken
        scene.view.takeRows([row], beginsSession: false)
        #expect(taken.map(answer) == [[3], nil, nil])
        #expect(answer("tasks.bank.conclave.internal") == [5] && answer("db.\(stack).conclave.internal") == [4])
    }

    @Test func `a stack that meets no other costs no further zone`() { #expect(scene.plan.names.zones.count == 2) }
}
