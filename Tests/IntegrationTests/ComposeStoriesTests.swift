import Bytes
import Foundation
import TestSupport
import TestTraits
import Testing

/// Compose is the judge: whatever it still has after a story, Conclave has too, or has said beforehand that it would go.
@Suite(
    .ownProcess, .serialized,
    .enabled(if: RealEngine.canRun && FetchedProgram.compose != nil, "needs root, docker.io and micromamba"))
struct ComposeStoriesTests {
    private enum Event: CaseIterable {
        case changeVariable, rebuild, changeMigration, crash, reboot, removeAndDeploy
    }

    /// A named volume, a bind mount, the image's volume below the named one, and one of its own.
    private static let folders = ["/named", "/bound", "/named/inner", "/alone"]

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
            deploy: {update_config: {monitor: 100ms}, restart_policy: {condition: any, delay: 100ms}}
        volumes: {named: }
        configs: {schema: {file: schema.sql}}
        """

    /// The commands of one of the two, each in a folder of its own.
    private struct Player {
        let folder: String
        let (deploy, remove, enter): (String, String, String)
    }

    @Test(arguments: Effort.seeds(Effort.current == .soak ? UInt64(1)...20 : 2...2))
    func `a story loses nothing that Compose keeps`(seed: UInt64) throws {
        let rig = try Rig("story", ["m1": "docker"])
        defer { rig.tearDown() }
        // The host's own folder outlasts a reboot.
        let home = rig.cluster.folder("m1").path
        let host = "DOCKER_HOST=unix://\(rig.engineSocket("m1"))"
        let compose = "\(host) \(try #require(FetchedProgram.compose)) --progress quiet"
        let judge = Player(
            folder: "\(home)/judge", deploy: "\(compose) up -d", remove: "\(compose) down",
            enter: "\(compose) exec -T app")
        let ours = Player(
            folder: "\(home)/ours",
            deploy: "conclave stack deploy -q --wait --resolve-image always -c compose.yml ours",
            remove: "conclave stack rm ours", enter: "conclave exec ours_app.1")
        var said = ""
        func play(_ line: (Player) -> String) throws {
            try rig.must(on: "m1", "cd \(judge.folder) && \(line(judge))")
            said += try rig.must(on: "m1", "cd \(ours.folder) && \(line(ours))")
        }
        for folder in [judge.folder, ours.folder] {
            _ = try rig.run(on: "m1", "mkdir -p \(folder)/bound && cat >\(folder)/compose.yml", input: Self.file)
        }
        let volumes = Array(Self.folders.suffix(2))
        try rig.buildImage(0, volumes: volumes)
        try play { "echo 0 >schema.sql; echo LEVEL=0 >level.env; \($0.deploy)" }

        var random = SplitMix(seed: seed)
        let story = (0..<4).map { _ in Event.allCases[Int(random.next() % UInt64(Event.allCases.count))] }
        for (number, event) in zip(1..., story) {
            let writes = Self.folders.map { "echo \(number) >>\($0)/rows" }.joined(separator: "; ")
            try play { "\($0.enter) sh -c '\(writes); touch /old'" }
            let told = said
            switch event {
            case .changeVariable: try play { "echo LEVEL=\(number) >level.env; \($0.deploy)" }
            case .changeMigration: try play { "echo \(number) >schema.sql; \($0.deploy)" }
            case .removeAndDeploy: try play { "\($0.remove) && \($0.deploy)" }
            case .rebuild:
                try rig.buildImage(number, volumes: volumes)
                try play(\.deploy)
            case .crash, .reboot:
                if event == .crash {
                    try play { "\($0.enter) kill 1 || true" }
                } else {
                    try rig.control("reboot", ["m1"])
                }
                if event == .reboot { try rig.control("daemon", ["m1"]) }
                try rig.waitFor(1, "\(ours.enter) test ! -e /old")
                try rig.waitFor(1, "cd \(judge.folder) && \(judge.deploy) && \(judge.enter) true")
            }
            let reads =
                Self.folders.map { "echo $(cat \($0)/rows 2>/dev/null)" } + ["echo $BUILD $LEVEL $(cat /bound/schema)"]
            let both = try [judge, ours].map {
                try rig.must(
                    on: "m1", "cd \($0.folder) && \($0.enter) sh -c '\(reads.joined(separator: "; "))' | sed 's/^/:/'"
                )
                .split(separator: "\n").map { $0.dropFirst().split(separator: " ") }
            }
            let (kept, own) = (both[0], both[1])
            let context: Comment = "seed \(seed), after \(story.prefix(number)): Compose has \(kept), Conclave \(own)"
            #expect(kept.count == reads.count && own.last == kept.last, context)
            for (folder, (wanted, found)) in zip(Self.folders, zip(kept, own)) where !Set(wanted).isSubset(of: found) {
                let mayGo = story.prefix(number).contains(.rebuild)
                #expect(
                    mayGo && told.contains("\(folder) is an unnamed volume, and its data will not survive"), context)
            }
        }
    }
}
