import Bytes
import Meanings
import Model
import Queries
import Store
import TestSupport
import Testing
import Wire

@testable import RequestSupport

/// What the cluster makes of a node's finding, and of the output that earlier releases have stored.
@Suite struct LoggedValueTests {
    @Test func `a value in a log is a problem until its version is out of use`() throws {
        let team = try Team()
        let id = try team.startTask(of: "shop_web")
        let task = try #require(team.store.task(id))
        let (own, other) = (try team.store.findSecret("shop_key"), try team.store.findSecret("mail_key"))
        func isNews(_ secret: Secret, from node: NodeID) -> Bool {
            team.store.isNews(
                LoggedValue { ($0.taskID, $0.secretID, $0.version) = (task.id, secret.id, 1) }, from: node)
        }
        #expect(isNews(own, from: task.nodeID))
        #expect(!isNews(other, from: task.nodeID) && !isNews(own, from: team.bench.manager.identity.nodeID))

        let change = TaskChange { ($0.id, $0.logged) = (task.id, [SourceVersion(own.source, 1)]) }
        team.bench.manager.commit(.changeTasks(ChangeTasks { $0.changes = [change] }))
        #expect(!isNews(own, from: task.nodeID))
        #expect(
            team.problems(.valueInLog).map(\.sentence)
                == ["a program has printed secret shop_key: v1 is in the log of shop_web"])
        team.endTask(task.id)
        #expect(team.problems(.valueInLog).count == 1)
        try team.replaceValue(of: "shop_key")
        #expect(team.problems(.valueInLog).isEmpty)
    }

    @Test(arguments: [
        ("aws", "password", true), ("aws", "host", false), ("aws", "username", false), ("postgres", "url", true),
        ("postgres", "username", false),
    ])
    func `a member of a set is a value unless it is a name`(driver: String, field: String, isValue: Bool) throws {
        let team = try Team()
        try team.must(
            .secret("shop_db", in: "shop") {
                $0.driver = Driver { $0.name = driver }
                $0.rotation = RotationSpec { $0.members = [field: "shop_part"] }
            })
        #expect(team.store.isConfidential(try team.store.findSecret("shop_part")) == isValue)
        #expect(team.store.isConfidential(try team.store.findSecret("shop_db")))
    }

    @Test func `the upgrade drops what programs have printed, and keeps why an image is missing`() throws {
        let team = try Team(level: 12)
        let faults = [
            Fault(.unhealthy, text: "unhealthy", output: "Basic aHVudGVyMg"),
            Fault(.imageMissing, text: "no image", output: "manifest unknown"),
        ]
        let tasks = try zip(["shop_web", "mail_web"], faults).map { service, fault in
            var change = TaskChange()
            change.id = try team.startTask(of: service)
            change.status = TaskStatus { ($0.state, $0.fault) = (.failed, fault) }
            team.bench.manager.commit(.changeTasks(ChangeTasks { $0.changes = [change] }))
            return change.id
        }
        #expect(team.store.task(tasks[0])?.status?.error == "unhealthy: Basic aHVudGVyMg")
        team.bench.manager.commit(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        #expect(tasks.map { team.store.task($0)?.status?.error } == ["unhealthy", "no image: manifest unknown"])
    }
}
