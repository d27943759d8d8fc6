import Bytes
import Model
import Store
import Testing
import Wire

@testable import Managing

/// The assignments that a leader sends to workers after a change.
@Suite struct DeliveryTests {
    private static func stage(_ data: String, _ deployment: DeploymentID, _ bench: ManagerBench) throws {
        var staged = StagedConfig()
        staged.id = ConfigID(high: 8, low: deployment.low)
        staged.spec = ConfigSpec()
        staged.spec?.name = "page"
        staged.spec?.labels[StackLabel.namespace] = "site"
        staged.data = Bytes(utf8: data)
        var stage = StagePiece()
        stage.deployment = deployment
        stage.piece = .config(staged)
        try bench.commit(.stagePiece(stage))
        var publish = PublishStack()
        publish.deployment = deployment
        publish.stack = "site"
        publish.pieces = 1
        try bench.commit(.publishStack(publish))
    }

    @Test func `a config that a stack changes reaches running tasks even if nothing else changed`() throws {
        let bench = try ManagerBench()
        let worker = try bench.worker()
        try Self.stage("old", DeploymentID(high: 1, low: 1), bench)
        let task = try bench.run([worker], configs: ["page"])[0]
        func configs() -> [String?] {
            worker.sent.filter { $0.type == .assignment }.compactMap { try? Assignment.decode($0.body) }
                .flatMap(\.changes).compactMap { change in
                    if case .config(let config)? = change.thing { config.data.text } else { nil }
                }
        }
        #expect(bench.manager.store.task(task) != nil && configs() == ["old"])
        try Self.stage("new", DeploymentID(high: 1, low: 2), bench)
        #expect(bench.wait { configs() == ["old", "new"] })
    }
}
