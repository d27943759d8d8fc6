import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import RequestSupport

/// The expected operations are written out, so that a new row can't gain a property unnoticed.
@Suite struct RequestTableTests {
    /// The names of the operations whose empty request has a property; `unknown` stands for one of a later version.
    private func operations(where hasProperty: (Request) -> Bool) throws -> Set<String> {
        var names: Set<String> = hasProperty(Request()) ? ["unknown"] : []
        for field in MessageSchema(Request.self).fields where field.label == .oneof("operation") {
            let tag = field.number << 3 | 2
            let request = try Request.decode([UInt8(tag & 0x7f) | 0x80, UInt8(tag >> 7), 0])
            if hasProperty(request) { names.insert(field.name) }
        }
        return names
    }

    private func isAllowed(_ request: Request, _ origin: Origin) -> Bool {
        (try? origin.authorize(request.permission)) != nil
    }

    @Test(arguments: [Origin.client(uid: 1000, gid: 100), .daemon, .manager(.m2)])
    func `clients, managers and the daemon may make every request`(origin: Origin) throws {
        #expect(try operations { !isAllowed($0, origin) } == [])
    }

    @Test func `a worker may only leave, and a connection without credentials may ask nothing`() throws {
        #expect(try operations { isAllowed($0, .worker(.w4)) } == ["leave_cluster"])
        #expect(try operations { isAllowed($0, .unidentified) } == [])
    }

    @Test func `the volume plugin may only claim folders, even as root`() throws {
        #expect(try operations { isAllowed($0, .plugin(uid: 0, gid: 0)) } == ["claim_folder"])
    }

    @Test func `a task's gateway gets whole lists, status and events, and only for a task`() throws {
        let task = TaskID(high: 1, low: 1)
        func isAllowedForTask(_ request: Request, _ origin: Origin) -> Bool {
            var request = request
            request.task = task
            return isAllowed(request, origin)
        }
        let expected: Set = [
            "get_status", "list_nodes", "list_secrets", "list_configs", "list_services", "list_tasks", "list_networks",
            "watch_events",
        ]
        #expect(try operations { isAllowedForTask($0, .discovery) } == expected)
        #expect(try operations { isAllowedForTask($0, .worker(.w4)) } == expected.union(["leave_cluster"]))
        #expect(try operations { isAllowed($0, .discovery) } == [])
        let narrowed: [Operation] = [
            .configs("c"), .listSecrets(ListObjects { $0.filters = [Filter()] }),
            .listTasks(ListTasks { $0.secret = "s" }),
        ]
        for operation in narrowed { #expect(!isAllowedForTask(Request { $0.operation = operation }, .discovery)) }
    }

    @Test func `only root and the gateway's account name a caller, and only on the control socket`() {
        let caller = Actor { ($0.uid, $0.gid) = (7, 8) }
        for origin in [Origin.client(uid: 0, gid: 0), .client(uid: 99, gid: 1)] {
            #expect(origin.speaking(for: caller, gateway: 99) == .client(uid: 7, gid: 8))
            #expect(origin.speaking(for: nil, gateway: 99) == origin)
        }
        for origin in [Origin.client(uid: 5, gid: 99), .monitor(uid: 0, gid: 0), .discovery, .worker(.w4)] {
            #expect(origin.speaking(for: caller, gateway: 99) == origin)
        }
    }

    @Test func `a monitor sees states but no config's data, even as root`() throws {
        let monitor = Origin.monitor(uid: 0, gid: 0)
        let expected: Set = [
            "get_status", "list_nodes", "list_secrets", "list_configs", "list_services", "list_tasks", "list_rollouts",
            "watch_events", "list_networks", "list_grants", "list_volumes", "list_stacks",
        ]
        #expect(try operations { isAllowed($0, monitor) } == expected)
        #expect(!isAllowed(Request { $0.operation = .configs("c") }, monitor))
    }

    @Test func `only reads, previews and unlocking are no changes`() throws {
        let expected: Set = [
            "get_status", "list_nodes", "list_secrets", "list_configs", "list_services", "list_tasks", "list_rollouts",
            "watch_events", "get_join_token", "create_backup", "get_unlock_key", "unlock_node", "preview_change",
            "read_audit", "list_networks", "list_grants", "list_volumes", "claim_folder", "unknown", "list_users",
            "list_stacks", "list_readers", "report_secrets",
        ]
        #expect(try operations { !$0.isChange } == expected)
    }

    @Test func `requests about a daemon's membership act on that daemon`() throws {
        let expected: Set = [
            "init_cluster", "join_cluster", "leave_cluster", "restore_cluster", "unlock_node", "claim_folder",
        ]
        #expect(try operations { $0.actsOnDaemon } == expected)
    }

    @Test func `the previous release can carry out every request`() throws {
        #expect(try operations { $0.operation?.level ?? 0 > FeatureLevel.previous }.isEmpty)
    }
}
