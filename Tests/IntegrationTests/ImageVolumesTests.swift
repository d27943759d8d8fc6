import Foundation
import TestSupport
import TestTraits
import Testing

/// The rules for unnamed volumes, on images that are shaped like well-known ones.
@Suite(.ownProcess, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct ImageVolumesTests {
    /// One host, and a stack whose service `app` runs the image with the tag in `$TAG`.
    private final class Site {
        let rig: Rig

        /// - Parameter keys: further keys of the service.
        init(
            _ name: String, engine: String = "docker", order: String = "stop-first", keys: String = "",
            flags: [String] = [], programs: String? = nil
        ) throws {
            rig = try Rig(name, ["m1": engine], flags: flags, programs: programs)
            let file = """
                services:
                  app:
                    image: \(Rig.ownImage):$TAG
                    command: [sh, -c, '[ ! -e /entry ] || . /entry; exec sleep 1d']
                    init: true
                    network_mode: none
                    secrets: [{source: login, x-on-change: restart}]
                    \(keys)
                    deploy:
                      update_config: {monitor: 500ms, order: \(order), failure_action: rollback}
                      rollback_config: {monitor: 100ms, order: \(order)}
                      restart_policy: {delay: 100ms}
                secrets: {login: {external: true}}
                volumes: {data: }
                """
            _ = try rig.run(on: "m1", "printf first | conclave secret create login -; cat >stack.yml", input: file)
        }

        deinit { rig.tearDown() }

        @discardableResult
        func deploy(_ tag: String) throws -> String {
            try rig.must(1, "TAG=\(tag) conclave stack deploy -q --wait -c stack.yml site")
        }

        @discardableResult
        func rotate() throws -> String {
            try rig.must(1, "date +%N | conclave secret update --wait --monitor 100ms login -")
        }

        func rollBack() throws { try rig.must(1, "conclave stack rollback -q site") }

        /// The words that a script prints in the task.
        @discardableResult
        func run(_ script: String) throws -> String { try rig.exec(in: "site_app.1", script).joined(separator: " ") }

        func problems() throws -> String {
            try rig.must(1, "conclave problem ls --format json | grep volume- || true")
        }
    }

    /// WordPress ships only folders in its volume, and copies itself there at its first start.
    private func buildWordPress(_ site: Site, version: Int) throws {
        let entry = "[ -e /var/www/html/index.php ] || echo \(version) >/var/www/html/index.php"
        try site.rig.buildImage(
            version, volumes: ["/var/www/html"], files: "mkdir -p /var/www/html/wp-content; echo \"\(entry)\" >/entry",
            tag: "\(version)")
    }

    @Test(arguments: ["docker", "podman"])
    func `WordPress keeps its uploads through a start-first rotation, a new image and a rollback`(engine: String) throws
    {
        let site = try Site("wordpress-\(engine)", engine: engine, order: "start-first")
        for version in 1...2 { try buildWordPress(site, version: version) }
        #expect(try site.deploy("1").contains("/var/www/html is an unnamed volume"))
        try site.run("echo photo >/var/www/html/wp-content/upload")
        let rotated = try site.rotate()
        #expect(rotated.contains("starts only after the old one has exited"), "\(rotated)")
        #expect(rotated.contains("conclave service update --disposable-add /var/www/html site_app"))
        let read = "echo $BUILD $(cat /var/www/html/wp-content/upload)"
        #expect(try site.run(read) == "1 photo")
        try site.deploy("2")
        #expect(try site.run(read) == "2 photo")
        try site.rollBack()
        #expect(try site.run(read) == "1 photo")
        #expect(try site.problems() == "")
    }

    @Test func `PostgreSQL 17 finds its volume below a named one again after the state directory was lost`() throws {
        let site = try Site("postgres-17", keys: "volumes: [data:/var/lib/postgresql]")
        let rig = site.rig
        try rig.buildImage(17, volumes: ["/var/lib/postgresql/data"], tag: "17")
        #expect(try site.deploy("17").contains("its data is not in volume site_data"))
        try site.run("echo rows >/var/lib/postgresql/data/table")
        try rig.must(1, "conclave backup create --to $(conclave backup keygen key 2>/dev/null) backup")
        try rig.must(1, "cp key backup \(rig.cluster.folder("m1").path)")
        try rig.control("reboot", ["m1"])
        try rig.must(1, "cd \(rig.cluster.folder("m1").path) && mv state lost")
        try rig.control("daemon", ["m1"])
        try rig.must(1, "cd \(rig.cluster.folder("m1").path) && conclave backup restore --key key backup")
        try rig.waitFor(1, "conclave exec site_app.1 true")
        #expect(try site.run("cat /var/lib/postgresql/data/table") == "rows")
        #expect(try site.problems() == "")
    }

    @Test func `PostgreSQL 18 keeps its data above the mount that was written for 17, and another path is a problem`()
        throws
    {
        let site = try Site("postgres-18", keys: "volumes: [data:/var/lib/postgresql/data]")
        let files = "mkdir -p /var/lib/postgresql/18; ln -s 18 /var/lib/postgresql/current"
        for minor in 1...2 {
            try site.rig.buildImage(minor, volumes: ["/var/lib/postgresql"], files: files, tag: "18.\(minor)")
        }
        try site.rig.buildImage(3, volumes: ["/database"], tag: "19")
        try site.deploy("18.1")
        try site.run("echo rows >/var/lib/postgresql/18/table")
        try site.deploy("18.2")
        let read = "echo $BUILD $(cat /var/lib/postgresql/18/table)"
        #expect(try site.run(read) == "2 rows")
        #expect(try site.deploy("19").contains("the data at /var/lib/postgresql stays behind"))
        #expect(try site.problems().contains("5B of data behind that it wrote at /var/lib/postgresql"))
        try site.rollBack()
        #expect(try site.run(read) == "2 rows")
        #expect(try site.problems() == "")
    }

    @Test func `Redis has its data after a broken image was rolled back, and after it was scaled`() throws {
        let site = try Site("redis")
        try site.rig.buildImage(1, volumes: ["/data"], tag: "1")
        try site.rig.buildImage(
            2, volumes: ["/data"], files: "echo \"date >/data/lock; exit 1\" >/entry", tag: "broken")
        try site.deploy("1")
        try site.run("echo keys >/data/dump.rdb")
        #expect(throws: (any Error).self) { try site.deploy("broken") }
        try site.rig.waitFor(1, "conclave exec site_app.1 sh -c 'test $BUILD = 1'")
        #expect(try site.run("cat /data/dump.rdb") == "keys")
        for replicas in [2, 0, 1] { try site.rig.must(1, "conclave service scale site_app=\(replicas)") }
        #expect(try site.run("cat /data/dump.rdb") == "keys")
        #expect(try site.problems() == "")
    }

    /// Its entry point gives it the empty folder, to which it first writes when it is stopped.
    @Test func `Redis keeps its folder while a start-first successor is prepared`() throws {
        let site = try Site("redis-owner", order: "start-first")
        let entry = "chown 998 /data; trap \\\"stat -c %u /data >/data/owner; exit\\\" TERM; sleep 1d & wait"
        try site.rig.buildImage(1, volumes: ["/data"], files: "mkdir /data; echo \"\(entry)\" >/entry", tag: "1")
        try site.deploy("1")
        try site.rotate()
        #expect(try site.run("cat /data/owner") == "998")
        #expect(try site.rig.must(1, "conclave service run site_app true").contains("a new unnamed volume at /data"))
    }

    @Test(arguments: ["docker", "podman"])
    func `nginx serves each image's pages, and pages that were added are reported and can be mounted`(engine: String)
        throws
    {
        let site = try Site("nginx-\(engine)", engine: engine, order: "start-first")
        for version in 1...3 {
            try site.rig.buildImage(
                version, volumes: ["/html"], files: "mkdir /html; echo \(version) >/html/index", tag: "\(version)")
        }
        try site.deploy("1")
        let unwritten = try site.deploy("2")
        #expect(!unwritten.contains("starts only after"), "\(unwritten)")
        #expect(try site.run("cat /html/*") == "2")
        #expect(try site.problems() == "")

        try site.run("echo added >/html/page")
        try site.rotate()
        #expect(try site.run("cat /html/*") == "2 added")
        #expect(try site.deploy("3").contains("the data at /html stays behind"))
        #expect(try site.run("cat /html/*") == "3")
        let advice = try #require(
            try site.problems().firstMatch(of: /conclave service update --mount-add \S+ site_app/))
        try site.rollBack()
        #expect(try site.run("cat /html/*") == "2 added")
        try site.deploy("3")
        try site.rig.must(1, "\(advice.output) -q")
        #expect(try site.run("echo $BUILD $(cat /html/*)") == "3 2 added")
        #expect(try site.problems() == "")
        try site.run("head -c 102400 /dev/zero >/html/large")
        // The stack file does not have that mount.
        #expect(try site.deploy("3").contains("the data at /html stays behind"))
        try site.rig.waitFor(1, "conclave problem ls --format json | grep 'has left 100KiB'")
    }

    @Test func `node_modules below a bind mount is always handed on, and a marked path is not`() throws {
        let site = try Site(
            "modules", keys: "volumes: [./app:/app, /app/node_modules, /cache]\n    x-conclave-disposable: [/cache]")
        for version in 1...2 {
            let files = "mkdir -p /app/node_modules; echo \(version) >/app/node_modules/left-pad"
            try site.rig.buildImage(version, files: files, tag: "\(version)")
        }
        #expect(try !site.deploy("1").contains("/cache"))
        try site.run("echo cached >/cache/entry")
        try site.deploy("2")
        #expect(try site.run("echo $BUILD $(cat /app/node_modules/left-pad) $(ls /cache)") == "2 1")
        #expect(try site.problems() == "")
        try site.rig.must(1, "conclave service scale site_app=0")
        let docker = "docker -H unix://\(site.rig.engineSocket("m1"))"
        let volume = "$(\(docker) volume ls -q --filter label=conclave.volume.target=/app/node_modules)"
        try site.rig.waitFor(1, "\(docker) volume rm \(volume)")
        try site.rig.must(1, "conclave service scale site_app=1")
        #expect(try site.run("cat /app/node_modules/left-pad") == "2")
    }

    /// The cluster begins with the programs in `CONCLAVE_EARLIER_BIN`, which the soak gets from
    /// `Tools/Support/previous-release`. Without that, it begins with this build at the level of 0.11.0.
    @Test func `an upgrade restarts no task, and WordPress keeps the uploads that it had before`() throws {
        let earlier = ProcessInfo.processInfo.environment["CONCLAVE_EARLIER_BIN"]
        let site = try Site("upgraded", order: "start-first", flags: ["--hold-level", "13"], programs: earlier)
        let rig = site.rig
        try buildWordPress(site, version: 1)
        try site.deploy("1")
        try site.run("echo 1 >/var/www/html/wp-content/upload1")
        try site.rotate()
        try site.run("echo 2 >/var/www/html/wp-content/upload2")
        let uploads = "cat /var/www/html/wp-content/upload*"
        try #require(try site.run(uploads) == "1 2")
        let tasks = "conclave service ps --format '{{.ID}} {{.ContainerID}}' site_app | head -n 1"
        let task = try rig.must(1, tasks)

        try rig.usePrograms(in: productsFolder.path)
        try rig.control("daemon", ["m1"])
        try rig.waitFor(1, "test $(conclave status --format '{{.Level}}') -gt 13 && conclave exec site_app.1 true")
        #expect(try rig.must(1, tasks) == task)
        try site.rotate()
        #expect(try site.run(uploads) == "1 2")
        #expect(try site.problems() == "")

        // The volume has a record at its engine, so the node's own list is not needed to find it.
        try rig.control("kill", ["m1"])
        try rig.must(1, "rm \(rig.cluster.folder("m1").path)/state/unnamed-volumes")
        try rig.control("daemon", ["m1"])
        try rig.waitFor(1, "conclave status --local && conclave exec site_app.1 true")
        try site.rotate()
        #expect(try site.run(uploads) == "1 2")
        #expect(try rig.must(1, "conclave volume ls --no-trunc | grep -c 'unnamed: /var/www/html'") == "1\n")
    }
}
