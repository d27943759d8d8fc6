import TestSupport
import TestTraits
import Testing

/// No safeguard takes a service down.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct FailedUpdatesTests {
    private static let deploy = "conclave stack deploy -q --wait -c stack.yml shop"

    @Test func `an update spreads the replicas again, as Swarm's does`() throws {
        try expectHostScenarios("spread")
    }

    @Test func `connections wait while a service's only task is replaced`() throws {
        try expectHostScenarios("hold")
    }

    @Test(arguments: ["docker", "podman"])
    func `a deploy follows a folder that was made anew, unless it may hold data`(engine: String) throws {
        let rig = try Rig("remade-\(engine)", ["m1": engine])
        defer { rig.tearDown() }
        func checkOut(_ page: String, release: Int) throws {
            let common = """
                image: centos, command: sleep 1d, init: true, environment: {RELEASE: "\(release)"}, \
                deploy: {update_config: {monitor: 100ms}}
                """
            try rig.must(
                1,
                """
                rm -rf site rows; mkdir site rows; echo \(page) | tee site/page >rows/page
                cat >stack.yml <<'END'
                services:
                  web: {\(common), volumes: ["./site:/d:ro"]}
                  db: {\(common), volumes: ["./rows:/d"]}
                END
                """)
        }
        try checkOut("one", release: 1)
        try rig.must(1, Self.deploy)
        #expect(try rig.must(1, Self.deploy).contains("Nothing has changed"))
        let database = try rig.must(1, "conclave service ps -q shop_db")

        try checkOut("two", release: 1)
        #expect(try rig.must(1, Self.deploy).contains("conclave volume move /srv/rows m1"))
        #expect(try rig.exec(in: "shop_web.1", "cat /d/page") == ["two"])

        try checkOut("three", release: 2)
        let paused = try rig.run(on: "m1", Self.deploy)
        #expect(paused.code == 1 && paused.all.contains("conclave volume move /srv/rows m1"), "\(paused.all)")
        #expect(try rig.must(1, "conclave service ps -q shop_db") == database)
        try rig.must(1, "conclave volume move /srv/rows m1")
        try rig.waitFor(1, "conclave exec shop_db.1 grep three /d/page")
        try rig.must(1, Self.deploy)
        #expect(try rig.exec(in: "shop_db.1", "echo $RELEASE") == ["2"])

        // Only a start shows that the image has no such user.
        let failed = try rig.run(on: "m1", "conclave service update -q --user nobody-here shop_web")
        #expect(failed.code == 1 && failed.all.contains("nobody-here"), "\(failed.all)")
        try rig.waitFor(1, "conclave exec shop_web.1 grep three /d/page")
    }
}
