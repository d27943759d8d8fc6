import Foundation
import TestSupport
import Testing

/// Three hosts with both engines, and a stack with Debian's PostgreSQL on a named volume, without a constraint.
final class DatabaseHosts {
    let rig: Rig
    private var rows = 0
    private var release = 0

    static let programs = (try? FileManager.default.contentsOfDirectory(atPath: "/usr/lib/postgresql"))?.sorted().last
        .map { "/usr/lib/postgresql/\($0)" }

    /// Holds a lock in the volume for as long as it lives, notes if another holds that, and takes 3 s to stop.
    private static let start = """
        #!/bin/sh
        exec 9>/tmp/lock
        /usr/bin/flock -n 9 || : >/tmp/clash
        [ -e /tmp/db/PG_VERSION ] || { rm -rf /tmp/db; initdb -N -A trust -U app /tmp/db; }
        rm -f /tmp/db/postmaster.pid /tmp/.s.PGSQL*
        postgres -D /tmp/db -k /tmp -h '' -c jit=off &
        trap 'sleep 3; kill -INT $!; wait $!; exit' TERM
        wait $!

        """

    private static func stack(_ programs: String) -> String {
        """
        services:
          db:
            image: pg
            user: app
            environment: {PATH: "\(programs)/bin:/bin", RELEASE: "$RELEASE", PASSWORD: '{{secret "password"}}'}
            volumes: ["data:/tmp"]
            secrets: [password]
            healthcheck: {test: [CMD, psql, -h, /tmp, -c, select 1, postgres], interval: 1s, retries: 120}
            deploy: {update_config: {monitor: 1s}, restart_policy: {delay: 1s}}
          web:
            image: centos
            command: sleep 1d
            init: true
            environment: [RELEASE]
            secrets: [password]
            deploy: {replicas: 2, update_config: {order: start-first, monitor: 1s}}
        volumes: {data: {}}
        secrets: {password: {external: true}}

        """
    }

    init(_ name: String, _ hosts: KeyValuePairs<String, String>) throws {
        rig = try Rig(name, hosts)
        do {
            let (programs, image) = (try #require(Self.programs), rig.cluster.base.path + "/image")
            try rig.must(1, "install -D /dev/stdin \(image)/start", input: Self.start)
            let parts = ["bin/postgres", "bin/initdb", "bin/psql", "lib/plpgsql.so", "lib/dict_snowball.so"]
            let shared = [programs.replacing("/lib/", with: "/share/"), "/usr/share/zoneinfo/UTC", "/usr/bin/flock"]
            try rig.control("image", ["pg", image] + parts.map { "\(programs)/\($0)" } + shared)
            try rig.must(1, "cat >\(stackFile)", input: Self.stack(programs))
            try rig.must(1, "conclave secret create --generate password password")
            try deploy()
            try query("create table kept (n int)")
        } catch {
            rig.tearDown()
            throw error
        }
    }

    private var stackFile: String { rig.cluster.base.path + "/stack.yml" }

    /// The command that deploys the next release.
    func nextDeploy(_ flags: String) -> String {
        release += 1
        return "RELEASE=\(release) conclave stack deploy --quiet \(flags) -c \(stackFile) shop"
    }

    func deploy() throws { try rig.must(1, nextDeploy("--wait")) }

    var home: String {
        get throws { try rig.must(on: "m1", "conclave volume ls -f name=shop_data --format '{{.Home}}'") }
    }

    @discardableResult
    private func query(_ text: String) throws -> String {
        try rig.must(on: "m1", "conclave exec shop_db.1 psql -h /tmp -At -c '\(text)' postgres")
    }

    /// Waits for the database to run this release with the current password, finds all its rows, and adds one.
    func expectRows(after step: String) throws {
        try rig.waitFor(
            1, "conclave service ps -f desired-state=running --format '{{.State}}' shop_db | grep -x running")
        try rig.waitFor(
            1, "conclave exec shop_db.1 sh -c 'test $RELEASE = \(release) && psql -h /tmp -c \"select 1\" postgres'")
        #expect(try query("select count(*) from kept") == "\(rows)", "after \(step)")
        #expect(try rig.run(on: "m1", "conclave exec shop_db.1 test ! -e /tmp/clash").code == 0, "after \(step)")
        try query("insert into kept values (1)")
        rows += 1
    }

    /// Waits until the task and the list of problems both say why the database waits.
    func expectWaiting(_ words: String) throws {
        try rig.waitFor(1, "conclave service ps --no-trunc shop_db | grep -F '\(words)'")
        try rig.waitFor(1, "conclave status | grep -F '\(words)'")
    }

    func cutOff(_ node: String) throws {
        let rules =
            "table inet cut { chain in { type filter hook prerouting priority -400; ip saddr 10.0.0.0/24 iifname != lo drop; }; }"
        try rig.must(on: node, "nft '\(rules)'")
    }

    func reconnect(_ node: String) throws { try rig.must(on: node, "nft delete table inet cut") }
}
