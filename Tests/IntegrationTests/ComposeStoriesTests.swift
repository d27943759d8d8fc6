import Bytes
import Foundation
import TestSupport
import TestTraits
import Testing

/// Compose is the judge: whatever it still has after a story, Conclave has too. Compose has no rotations or rollbacks:
/// there, a rotation recreates the container, and a rollback deploys the variables from before.
@Suite(
    .ownProcess, .serialized,
    .enabled(if: RealEngine.canRun && FetchedProgram.compose != nil, "needs root, docker.io and micromamba"))
struct ComposeStoriesTests {
    enum Event: CaseIterable {
        case changeVariable, rebuild, changeMigration, crash, reboot, removeAndDeploy, rotation, rollback
    }

    struct Story: CustomTestStringConvertible {
        var engine = "docker"
        var order = "start-first"
        var events: [Event]

        var testDescription: String { "\(engine), \(order): \(events)" }
    }

    /// A named volume, a bind mount, and the image's volumes: below the named one, by itself, and with a file in it.
    private static let folders = ["/named", "/bound", "/named/inner", "/alone", "/filled"]

    private static var stories: [Story] {
        guard Effort.current == .soak else {
            return [
                Story(events: [.rotation, .rebuild, .rollback, .changeMigration]),
                Story(engine: "podman", order: "stop-first", events: [.rebuild, .crash, .removeAndDeploy, .rotation]),
                Story(order: "stop-first", events: seededEvents(2)),
            ]
        }
        return Effort.seeds(UInt64(1)...20).map { seed in
            let order = seed.isMultiple(of: 2) ? "stop-first" : "start-first"
            return Story(engine: seed.isMultiple(of: 5) ? "podman" : "docker", order: order, events: seededEvents(seed))
        }
    }

    private static func seededEvents(_ seed: UInt64) -> [Event] {
        var random = SplitMix(seed: seed)
        return (0..<4).map { _ in Event.allCases[Int(random.next() % UInt64(Event.allCases.count))] }
    }

    private static let file = """
        services:
          migrate:
            image: \(Rig.ownImage)
            command: [sh, -c, 'echo $$BUILD $$(cat /schema.sql) >/bound/schema']
            network_mode: none
            configs: [{source: schema, target: /schema.sql}]
            volumes: [./bound:/bound]
            deploy: {update_config: {monitor: 100ms}}
          app:
            image: \(Rig.ownImage)
            command: sleep 1d
            init: true
            network_mode: none
            env_file: level.env
            volumes: [named:/named, ./bound:/bound]
            depends_on: {migrate: {condition: service_completed_successfully}}
            secrets: [{source: login, x-on-change: restart}]
            deploy:
              update_config: {monitor: 100ms, order: ORDER}
              rollback_config: {monitor: 100ms, order: ORDER}
              restart_policy: {condition: any, delay: 100ms}
        secrets: {login: {file: login}}
        volumes: {named: }
        configs: {schema: {file: schema.sql}}
        """

    /// The commands of one of the two, each in a folder of its own.
    private struct Player {
        let rig: Rig
        let name: String
        let (deploy, remove, enter): (String, String, String)

        /// The host's own folder outlasts a reboot.
        var folder: String { "\(rig.cluster.folder("m1").path)/\(name)" }

        @discardableResult
        func run(_ line: String) throws -> String { try rig.must(on: "m1", "cd \(folder) && \(line)") }
    }

    @Test(arguments: stories)
    func `a story loses nothing that Compose keeps`(story: Story) throws {
        // Compose's first `up` of this file hangs on Debian's Podman, so the judge always has Docker.
        var rigs = [try Rig("story", ["m1": story.engine])]
        defer { for rig in rigs { rig.tearDown() } }
        if story.engine != "docker" { rigs.append(try Rig("judge", ["m1": "docker"])) }
        let court = try #require(rigs.last)
        let host = "DOCKER_HOST=unix://\(court.engineSocket("m1"))"
        let compose = "\(host) \(try #require(FetchedProgram.compose)) --progress quiet"
        let judge = Player(
            rig: court, name: "judge", deploy: "\(compose) up -d", remove: "\(compose) down",
            enter: "\(compose) exec -T app")
        let ours = Player(
            rig: rigs[0], name: "ours",
            deploy: "conclave stack deploy -q --wait --resolve-image always -c compose.yml ours",
            remove: "conclave stack rm ours", enter: "conclave exec ours_app.1")
        func play(judge own: String, ours other: String) throws {
            try judge.run(own)
            try ours.run(other)
        }
        func play(_ line: (Player) -> String) throws { try play(judge: line(judge), ours: line(ours)) }
        func buildImage(_ build: Int) throws {
            for rig in rigs {
                try rig.buildImage(
                    build, volumes: Array(Self.folders.suffix(3)), files: "mkdir /filled; echo 1 >/filled/index")
            }
        }
        for player in [judge, ours] {
            _ = try player.rig.run(
                on: "m1", "mkdir -p \(player.folder)/bound && cat >\(player.folder)/compose.yml",
                input: Self.file.replacing("ORDER", with: story.order))
        }
        try buildImage(0)
        try play { "echo 0 >schema.sql; echo 0 >login; echo LEVEL=0 >level.env; \($0.deploy)" }

        for (number, event) in zip(1..., story.events) {
            let writes = Self.folders.map { "echo \(number) >>\($0)/rows" }.joined(separator: "; ")
            try play { "\($0.enter) sh -c '\(writes); touch /old'" }
            switch event {
            case .changeVariable: try play { "echo LEVEL=\(number) >level.env; \($0.deploy)" }
            case .changeMigration: try play { "echo \(number) >schema.sql; \($0.deploy)" }
            case .removeAndDeploy: try play { "\($0.remove) && \($0.deploy)" }
            case .rebuild:
                try buildImage(number)
                try play(\.deploy)
            case .rotation:
                try play(
                    judge: "echo \(number) >login; \(judge.deploy) --force-recreate app",
                    ours: "echo \(number) >login; conclave secret update --wait --monitor 100ms ours_login login")
            case .rollback:
                try play { "cp level.env good.env; echo LEVEL=bad >level.env; \($0.deploy); mv good.env level.env" }
                try play(judge: judge.deploy, ours: "conclave stack rollback -q ours")
            case .crash, .reboot:
                if event == .crash {
                    try play { "\($0.enter) kill 1 || true" }
                } else {
                    for rig in rigs { try rig.control("reboot", ["m1"]) }
                    try ours.rig.control("daemon", ["m1"])
                }
                try ours.rig.waitFor(1, "\(ours.enter) test ! -e /old")
                try court.waitFor(1, "cd \(judge.folder) && \(judge.deploy) && \(judge.enter) true")
            }
            let reads =
                Self.folders.map { "echo $(cat \($0)/rows 2>/dev/null)" } + ["echo $BUILD $LEVEL $(cat /bound/schema)"]
            let both = try [judge, ours].map {
                try $0.run("\($0.enter) sh -c '\(reads.joined(separator: "; "))' | sed 's/^/:/'")
                    .split(separator: "\n").map { $0.dropFirst().split(separator: " ") }
            }
            let (kept, own) = (both[0], both[1])
            let context: Comment = "after \(story.events.prefix(number)): Compose has \(kept), Conclave \(own)"
            #expect(kept.count == reads.count && own.last == kept.last, context)
            for (wanted, found) in zip(kept, own) { #expect(Set(wanted).isSubset(of: found), context) }
        }
    }
}
