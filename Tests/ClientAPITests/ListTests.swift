import Bytes
import Meanings
import Model
import Store
import Testing
import Wire

@testable import ClientAPI

@Suite struct ListTests {
    private func names(_ answer: Answer) -> [String] {
        switch answer {
        case .nodes(let list): list.nodes.map { $0.node?.name ?? "" }
        case .secrets(let list): list.secrets.map { $0.secret?.spec?.name ?? "" }
        case .configs(let list): list.configs.map { $0.config?.spec?.name ?? "" }
        case .services(let list): list.services.map { $0.service?.spec?.name ?? "" }
        case .tasks(let list): list.tasks.map { "\($0.task?.serviceName ?? "").\($0.task?.slot ?? 0)" }
        default: []
        }
    }

    private func list(_ key: String, _ values: String...) -> ListObjects {
        let filter = Filter {
            $0.key = key
            $0.values = values
        }
        return ListObjects { $0.filters = [filter] }
    }

    @Test func `names sort numbers by value, and ignore case`() {
        let names = ["web.10", "web.2", "Web", "a1b", "a01b", "web.1"]
        #expect(names.sorted { $0.precedesNaturally($1) } == ["a01b", "a1b", "Web", "web.1", "web.2", "web.10"])
    }

    @Test func `a list of secrets shows each secret's users and no ciphertext`() throws {
        var desk = Desk()
        for name in ["db.10", "db.2"] { try desk.run(.putSecret(name)) }
        try desk.run(.putService("web", secrets: ["db.2"]))
        let answer = try desk.read(.listSecrets(ListObjects()))
        #expect(names(answer) == ["db.2", "db.10"])
        guard case .secrets(let list) = answer else {
            Issue.record("the answer is not a list of secrets")
            return
        }
        #expect(list.secrets.allSatisfy { $0.secret?.versions.allSatisfy(\.sealed.isEmpty) == true })
        #expect(list.secrets.map(\.services) == [["web"], []])
        #expect(list.secrets.map(\.current) == [1, 1])
    }

    @Test func `a list of configs includes data only for configs requested by name`() throws {
        var desk = Desk()
        try desk.run(.putConfig("page"))
        let named = ListObjects { $0.references = ["page"] }
        for (list, isShown) in [(ListObjects(), false), (list("name", "page"), false), (named, true)] {
            guard case .configs(let answer) = try desk.read(.listConfigs(list)) else {
                Issue.record("the answer is not a list of configs")
                continue
            }
            #expect(answer.configs.map { $0.config?.data.isEmpty } == [!isShown])
        }
    }

    @Test func `filters of one key are alternatives, and an unknown key names the known ones`() throws {
        var desk = Desk()
        for name in ["app", "db-1", "db-2"] { try desk.run(.putConfig(name)) }
        #expect(try names(desk.read(.listConfigs(list("name", "db", "app")))) == ["app", "db-1", "db-2"])
        #expect(try names(desk.read(.listConfigs(list("name", "db-2")))) == ["db-2"])
        #expect(
            throws: Failure(.invalid, "invalid filter 'color'", try: "use one of: id, label, name")
        ) { try desk.read(.listConfigs(list("color", "red"))) }
        #expect(
            throws: Failure(.invalid, "invalid filter 'role=boss'", try: "use one of: manager, worker")
        ) { try desk.read(.listNodes(list("role", "boss"))) }
    }

    @Test func `a label matches by its key, or by its key and value`() throws {
        var desk = Desk()
        try desk.run(.putSecret("db"))
        var replace = ReplaceSecret()
        replace.reference = "db"
        replace.labelsAdded["team"] = "payments"
        try desk.run(.replaceSecret(replace))
        #expect(try names(desk.read(.listSecrets(list("label", "team")))) == ["db"])
        #expect(try names(desk.read(.listSecrets(list("label", "team=payments")))) == ["db"])
        #expect(try names(desk.read(.listSecrets(list("label", "team=other")))) == [])
    }

    @Test func `a list of nodes shows the leader, the reachable nodes and the node that was asked`() throws {
        let desk = Desk()
        var observed = Observations()
        observed.leader = NodeID(high: 1, low: 0)
        observed.reachable = [observed.leader]
        guard case .nodes(let answer) = try desk.read(.listNodes(ListObjects()), observed) else {
            Issue.record("the answer is not a list of nodes")
            return
        }
        #expect(answer.nodes.map { $0.node?.name } == ["m1", "w2", "w3"])
        #expect(answer.nodes.map(\.leader) == [true, false, false])
        #expect(answer.nodes.map(\.reachable) == [true, false, false])
        #expect(answer.asked == observed.leader)
        #expect(try names(desk.read(.listNodes(list("role", "manager")))) == ["m1"])
    }

    @Test func `an object that is listed by name must exist`() throws {
        var desk = Desk()
        try desk.run(.putSecret("db"))
        let some = ListObjects { $0.references = ["db", "no"] }
        #expect(throws: Failure(.notFound, "secret no not found").because(.noSuchObject)) {
            try desk.read(.listSecrets(some))
        }
        let tasks = ListTasks { $0.services = ["no"] }
        #expect(throws: Failure(.notFound, "no such service: no").because(.noSuchService, subject: "no")) {
            try desk.read(.listTasks(tasks))
        }
    }

    @Test func `a task is shown as it was last reported, and counts as running only then`() throws {
        var desk = Desk()
        try desk.run(.putService("web"))
        let service = try desk.store.findService("web")
        var command = ChangeTasks()
        for slot in 1...2 as ClosedRange<UInt64> {
            let task = StoredTask {
                $0.serviceID = service.id
                $0.slot = slot
                $0.serviceRevision = service.meta?.specRevision ?? .zero
            }
            let change = TaskChange {
                $0.id = TaskID(high: 1, low: slot)
                $0.create = task
                $0.nodeID = NodeID(high: 2, low: 0)
            }
            command.changes.append(change)
        }
        desk.apply(.changeTasks(command))
        var observed = Observations()
        observed.tasks[TaskID(high: 1, low: 2)] = TaskStatus { $0.state = .running }
        guard case .tasks(let tasks) = try desk.read(.listTasks(ListTasks()), observed) else {
            Issue.record("the answer is not a list of tasks")
            return
        }
        #expect(tasks.tasks.map { $0.task?.slot } == [1, 2])
        #expect(tasks.tasks.map { $0.task?.status?.state } == [.assigned, .running])
        #expect(tasks.tasks.map(\.nodeName) == ["w2", "w2"])
        guard case .services(let services) = try desk.read(.listServices(ListObjects()), observed) else {
            Issue.record("the answer is not a list of services")
            return
        }
        #expect(services.services.map(\.running) == [1])
        #expect(services.services.map(\.desired) == [2])
    }

    /// Ten objects of each kind, of which two fill a page.
    private func heavyDesk() throws -> Desk {
        var desk = Desk()
        var labels = StringMap()
        labels["ballast"] = String(repeating: "x", count: Page.bytes * 2 / 5)
        for number in 5..<15 as Range<UInt64> {
            let name = "x\(number)"
            guard case .putSecret(var secret) = Operation.putSecret(name),
                case .putConfig(var config) = Operation.putConfig(name),
                case .putService(var service) = Operation.putService(name)
            else { continue }
            secret.spec?.labels = labels
            config.spec?.labels = labels
            service.spec?.labels = labels
            for put in [Operation.putSecret(secret), .putConfig(config), .putService(service)] { try desk.run(put) }
            let add = AddNode {
                $0.node = Desk.node(100 - number, name, .worker)
                $0.node?.spec = NodeSpec()
                $0.node?.spec?.labels = labels
            }
            desk.apply(.addNode(add))
        }
        return desk
    }

    @Test func `pages are cut by size, and merge in the order of names or of references`() throws {
        let desk = try heavyDesk()
        let all = (5..<15).map { "x\($0)" }
        var named = ListObjects()
        named.references = all.reversed()
        for kind in [Operation.listNodes, Operation.listSecrets, Operation.listConfigs, Operation.listServices] {
            for (operation, expected) in [(kind(list("name", "x")), all), (kind(named), named.references)] {
                var pages = [try desk.page(.first, of: operation)]
                while let next = pages.last?.nextPage, next != .none {
                    pages.append(try desk.page(next, of: operation))
                }
                #expect(pages.count == 5 && pages.allSatisfy { $0.encodedSize <= Page.bytes })
                #expect(Reply(pages: pages, of: operation).result.map(names) == expected)
                #expect(try desk.page(.none, of: operation).result.map(names) == expected)
            }
        }
    }

    @Test func `a list continues when the first object of its next page is removed`() throws {
        var desk = try heavyDesk()
        let byID = desk.store.allSecrets.map(\.name)
        let next = try desk.page(.first, of: .listSecrets(ListObjects())).nextPage
        for name in byID[...2] { try desk.run(.deleteSecret(.named(name))) }
        let page = try desk.page(next, of: .listSecrets(ListObjects()))
        #expect(page.result.map(names)?.sorted() == byID[3...4].sorted())
    }
}
