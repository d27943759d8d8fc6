import Foundation
import TestTraits
import Testing

/// `conclave grant` on real daemons, with folders that have no consumers.
@Suite(.ownProcess, .enabled(if: isRoot, "mounts need root"))
struct GrantCommandsTests {
    @Test func `a grant reaches only its nodes, and counts wherever a service would`() throws {
        let cluster = try TestCluster("grant-commands")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        func expect(_ line: String, _ code: Int32, _ words: String, sourceLocation: SourceLocation = #_sourceLocation)
            throws
        {
            let result = try cluster.ask(line)
            #expect(
                result.code == code && (words.isEmpty || result.all.contains(words)), "\(result.all)",
                sourceLocation: sourceLocation)
        }
        func path(_ node: String, _ file: String) -> String { cluster.folder(node).path + "/run/grants/shop/\(file)" }
        func exists(_ node: String, _ file: String) -> Bool { FileManager.default.fileExists(atPath: path(node, file)) }
        for name in ["db", "api"] { try cluster.must("m1", "secret", "create", name, "-", input: "granted-canary") }

        try expect("grant create --secret db shop", 2, "must specify which nodes")
        try expect("grant create --node w1 --secret db --owner redis shop", 2, "give numbers")
        try expect("grant create --node w1 --secret source=db,on-change=reload --owner 7:8 --mode 0440 shop", 0, "")
        #expect(
            try String(contentsOfFile: path("w1", "db"), encoding: .utf8) == "granted-canary" && !exists("m1", "db"))
        try expect("grant update --node-rm w1 shop", 2, "last node")
        try expect("grant update --dry-run --secret-add api shop", 10, "change in place")
        try expect("grant update --secret-add api@1 shop", 0, "")
        try cluster.shell("test \"$(stat -L -c %u:%g:%a \(path("w1", "api")))\" = 7:8:440")
        try expect("grant inspect --pretty shop", 0, "source=db,target=db,uid=7,gid=8,mode=0440,on-change=reload")

        #expect(
            try cluster.must("m1", "service", "ls", "-q").isEmpty
                && cluster.must("m1", "node", "ps", "-q", "w1").isEmpty)
        #expect(try cluster.ask("secret rm db").errors.contains("in use by the following grant: shop"))
        try expect("secret usage db", 0, "consumers: none")
        try expect("secret update --dry-run --generate password db", 10, "swap (no consumer)")
        try expect("audit", 0, "uses db,api on w1")
        try expect("events --since 1h --until 0s --filter grant=shop", 0, "grant create")

        try expect("node compromised w1", 10, "grant shop is pinned to api@1")
        #expect(eventually(within: 10) { !exists("w1", "db") })
        try expect("grant update --node m1 --secret-rm api shop", 0, "")
        #expect(exists("m1", "db") && !exists("m1", "api"))
        try expect("grant rm shop", 0, "")
        try expect("secret rm db api", 0, "")
        #expect(eventually(within: 10) { !exists("m1", "db") })
        #expect(try !cluster.isOnDisk("granted-canary"))
    }
}
