import Foundation
import TestSupport
import TestTraits
import Testing

/// Drivers whose servers are services on another host, seen from a manager that runs no task.
@Suite(
    .ownProcess, .enabled(if: RealEngine.canRun && DatabaseHosts.programs != nil, "needs root, Docker and PostgreSQL"))
struct StackLoginsTests {
    private static let stack = "/srv/shop/compose.secure.yml"

    @Test func `the README's main job works on two hosts, with the join command pasted`() throws {
        let rig = try Rig("readme", ["m1": "docker", "w1": "none"], isFormed: false)
        defer { rig.tearDown() }
        try makePostgres(rig)
        try rig.must(1, "\(rig.docker("m1")) tag postgres postgres:17")
        try Tour.mainJob.followPages(on: rig)
    }

    @Test func `the pages on logins in stacks work, and the logins survive their servers' troubles`() throws {
        let rig = try Rig("logins", ["m1": "none", "w1": "docker"])
        defer { rig.tearDown() }
        try makeImages(rig)
        try rig.must(1, "conclave node update --availability drain m1")
        try Tour.logins.followPages(on: rig)
        try expectRedisTakesClientsBack(rig)
        try expectLostLoginIsFound(rig)
        try expectHeldServiceIsScaled(rig)
        try expectDataOutlivesStack(rig)
        try Tour.certificates.followPages(on: rig)
    }

    @Test
    func `MariaDB goes from a Compose file to a rotating login in three commands, and both databases are backed up`()
        throws
    {
        let rig = try Rig("maria", ["m1": "docker"])
        defer { rig.tearDown() }
        try makeMariaDB(rig)
        let file = """
            services:
              app: {image: mariadb, command: sleep 1d, init: true, environment: {DB_USER: ann, DB_PASSWORD: $PW, OTHER_PASS: $PW}}
              db:
                image: mariadb
                environment: {MYSQL_ROOT_PASSWORD: $PW, MYSQL_USER: ann, MYSQL_PASSWORD: $PW, MYSQL_DATABASE: board}
                volumes: [./db:/var/lib/mysql]
            """
        _ = try rig.run(on: "m1", "cat >docker-compose.yml; echo 'PW=#s3cret' >.env", input: file)
        #expect(try rig.must(1, "conclave stack secure --yes --rotate 30d board").contains("remove PW from .env"))
        try rig.must(1, "conclave stack deploy -q --wait -c docker-compose.secure.yml board")
        func logIn(_ user: String, _ password: String) -> String {
            "conclave exec board_app.1 sh -c 'MYSQL_PWD=\"\(password)\" mariadb -h db -u \(user) -e status board'"
        }
        try rig.waitFor(1, "conclave problem ls | grep old-password-works && \(logIn("ann", "#s3cret"))")
        let refused = try rig.run(on: "m1", "conclave stack retire-passwords board")
        #expect(refused.output.contains("if OTHER_PASS of board_app logs in"), "\(refused.all)")
        try rig.must(1, "conclave stack retire-passwords -q --force board")
        try rig.waitFor(
            1,
            "\(logIn("$DB_USER", "$DB_PASSWORD")) && conclave secret check board_login && \(backUpCluster) && conclave status --check"
        )
        for user in ["ann", "root"] {
            #expect(try rig.run(on: "m1", logIn(user, "#s3cret")).output.contains("Access denied"))
        }
        try rig.must(
            1,
            "conclave exec board_db.1 sh -c '! grep -qF -e $MYSQL_PASSWORD -e $MYSQL_ROOT_PASSWORD /var/lib/mysql/general.log'"
        )
        #expect(try rig.must(1, "conclave stack retire-passwords board").contains("has no password that"))
        try expectDumpsAreRestored(rig)
    }

    @Test func `a login outlasts a stop of its database, and a rollback restores its seed`() throws {
        let rig = try Rig("stopped", ["m1": "docker"])
        defer { rig.tearDown() }
        try makePostgres(rig)
        let shop = """
            services:
              app:
                image: postgres
                command: sleep 1d
                init: true
                environment: {PGHOST: db, PGUSER: shop, PGPASSWORD: $PW}
                deploy: {update_config: {monitor: 1s}}
              db:
                image: postgres
                environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: $PW}
                volumes: ["data:/var/lib/postgresql/data"]
                deploy: {update_config: {monitor: 1s}}
            volumes: {data: {}}
            """
        let (deploy, psql) = ("conclave stack deploy -q --wait -c", "conclave exec shop_app.1 psql -At shop -c")
        try rig.must(
            1,
            """
            set -e; cat >compose.yml; echo PW=Tr0ub4dor >.env; conclave stack secure --yes --rotate 30d shop
            \(deploy) compose.secure.yml shop; \(psql) 'CREATE TABLE orders AS SELECT 41 AS n'
            conclave stack stop shop
            """, input: shop)
        let commands = ["secret check shop_login", "secret rotate shop_login", "stack rm shop"]
        for command in commands {
            let refused = try rig.run(on: "m1", "conclave \(command)")
            #expect(refused.code != 0 && refused.all.contains("conclave stack start shop"), "\(refused.all)")
        }
        #expect(try rig.must(1, "conclave secret ls").contains("server stopped"))
        try rig.must(1, backUpCluster)
        #expect(try rig.must(1, "conclave problem ls --format '{{.Code}}'") == "old-password-works\n")

        // The rotation that was asked for follows the start.
        try rig.must(1, "conclave stack start -q shop")
        try rig.waitFor(1, "conclave audit | grep 'rollout.complete.*v1 → v2'")
        try rig.waitFor(1, "\(psql) 'SELECT n FROM orders' | grep -x 41")

        try rig.must(
            1,
            """
            echo wrong | conclave secret create wrong - && sed -E 's/^secrets:/&\\n  wrong: {external: true}/
                s/(seeds:.*password: *)[a-z_]+/\\1wrong/; /seeds: *$/{n;s/: .*/: wrong/}' compose.secure.yml >wrong.yml
            """)
        let failed = try rig.run(on: "m1", "\(deploy) wrong.yml shop")
        #expect(failed.code != 0 && failed.all.contains("got no value"), "\(failed.all)")
        let back = try rig.must(1, "conclave stack rollback -q shop 2>&1")
        #expect(back.contains("Rolling back the settings of secret shop_login"))
        try rig.must(1, "conclave secret rotate --monitor 1s --wait shop_login && \(psql) 'SELECT n FROM orders'")

        let removed = try rig.must(1, "conclave stack stop shop && conclave stack rm --retire=false shop 2>&1")
        #expect(removed.contains("could not be retired") && removed.contains("Removing service shop_db"))
    }

    /// Follows the page on backups, with the machine outside as the place of the copies.
    private func expectDumpsAreRestored(_ rig: Rig) throws {
        try makePostgres(rig)
        let shop = """
            services:
              app: {image: postgres:17, command: sleep 1d, init: true, environment: {PGHOST: db, PGUSER: shop, PGPASSWORD: $PW}}
              db: {image: postgres:17, environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: $PW}}
            """
        try rig.must(
            1,
            """
            set -e; \(rig.docker("m1")) tag postgres postgres:17; mkdir board shop; cp docker-compose.secure.yml board
            sed -i 's|\\./db:|/srv/db:|' board/*; cd shop; cat >compose.yml; echo PW=Tr0ub4dor >.env
            conclave stack secure --yes --rotate 30d shop; conclave stack deploy -q --wait -c compose.secure.yml shop; cd ..
            ssh-keygen -q -t ed25519 -N '' -f id_dumps; cp id_dumps.pub \(rig.cluster.base.path)
            mount -t tmpfs home /root; mkdir /root/.ssh; cp id_dumps /root/.ssh/id_ed25519
            """, input: shop)
        try rig.must(
            on: "outside",
            """
            set -e; install -d -o 4242 /srv/dumps /srv/dumps/.ssh; cp \(rig.cluster.base.path)/id_dumps.pub dumps/.ssh/authorized_keys
            echo dumps:x:4242:4242::/srv/dumps:/bin/sh | cat /etc/passwd - >passwd; mount --bind passwd /etc/passwd
            dropbearkey -t ed25519 -f host-key; dropbear -s -r host-key -p 10.0.0.1:22 -P /srv/pid >/dev/null 2>&1 </dev/null
            """)
        let psql = "conclave exec shop_app.1 psql -At shop -c"
        let mariadb =
            #"conclave exec board_app.1 sh -c 'MYSQL_PWD=$DB_PASSWORD mariadb -h db -u $DB_USER -Ne "$0" board'"#
        try rig.must(
            1,
            """
            ssh-keyscan 10.0.0.1 >/root/.ssh/known_hosts && \(psql) 'CREATE TABLE orders AS SELECT 41 AS n' &&
            \(mariadb) 'CREATE TABLE posts AS SELECT 42 AS n; CREATE VIEW recent AS SELECT n FROM posts'
            """)
        try Tour.dumps.followPages(on: rig)
        #expect(try rig.must(1, "\(psql) 'SELECT n FROM orders' && \(mariadb) 'SELECT n FROM recent'") == "41\n42\n")
    }

    func makeMariaDB(_ rig: Rig) throws {
        let image = rig.cluster.base.appending(path: "image").path
        // A server that starts deletes the temporary tables of any other in the same folder.
        try rig.cluster.shell(
            """
            cp -R \(Repository.root.path)/Tests/IntegrationTests/Stacks/mariadb \(image) && mariadb-install-db --no-defaults \
                --datadir=\(image)/seed --tmpdir=\(image) --innodb-log-file-size=4M --skip-test-db --skip-name-resolve >/dev/null
            """)
        try rig.control("image", ["mariadb", image, "/usr/sbin/mariadbd", "/usr/bin/mariadb", "/usr/bin/mariadb-dump"])
    }

    func makePostgres(_ rig: Rig) throws {
        let programs = try #require(DatabaseHosts.programs)
        let parts =
            ["postgres", "initdb", "psql", "pg_isready", "pg_dump", "pg_restore"].map { "bin/\($0)" }
            + ["lib/plpgsql.so", "lib/dict_snowball.so"]
        let shared = [programs.replacing("/lib/", with: "/share/"), "/usr/share/zoneinfo/UTC"]
        try rig.control(
            "image",
            ["postgres", Repository.root.path + "/Tools/Demos/Web/postgres"] + parts.map { "\(programs)/\($0)" }
                + shared)
    }

    /// The images of `Tools/quickstart web`; the migration of `shop:2` fails.
    private func makeImages(_ rig: Rig) throws {
        let (programs, web) = (try #require(DatabaseHosts.programs), Repository.root.path + "/Tools/Demos/Web")
        try makePostgres(rig)
        try rig.control("image", ["shop", "\(web)/app", "\(programs)/bin/psql"])
        try rig.control(
            "image",
            ["redis", Repository.root.path + "/Tools/Fixtures/redis", "/usr/bin/redis-server", "/usr/bin/redis-cli"])
        try rig.must(
            on: "w1",
            """
            export DOCKER_HOST=unix://\(rig.cluster.folder("w1").path)/engine/engine.sock
            docker tag postgres postgres:17 && docker tag shop shop:1 && id=$(docker create shop) &&
                docker commit -c 'ENV RELEASE=3' $id shop:2 && docker rm $id
            """)
    }

    private func expectRedisTakesClientsBack(_ rig: Rig) throws {
        #expect(try rig.must(on: "m1", "conclave service ps -q cache_redis | wc -l") == "1")
        try rig.must(
            1,
            "conclave service create -d --name pinned --network cache_default --init "
                + "--secret source=cache_password@2,env=REDISCLI_AUTH redis sleep 1d")
        try rig.must(1, "conclave secret rotate --monitor 1s --wait cache_password")
        try rig.must(1, "conclave service update --force --update-monitor 1s cache_redis")
        for task in ["pinned.1", "cache_worker.1"] {
            try rig.waitFor(1, "conclave exec \(task) redis-cli -h redis PING | grep -x PONG")
        }
        try rig.must(1, "conclave service rm pinned && conclave stack rm cache")
    }

    /// As after the restore of an older dump: the login is gone, and an earlier one is back.
    private func expectLostLoginIsFound(_ rig: Rig) throws {
        let psql = "conclave exec shop_db.1 psql -U shop -At"
        let login = try rig.must(on: "m1", "conclave exec shop_app.1 sh -c 'echo $PGUSER'")
        try rig.must(1, "\(psql) -c 'DROP ROLE \(login)' -c 'CREATE ROLE shop_0123456789ab LOGIN IN ROLE shop'")
        try rig.must(1, "conclave service update --force --update-monitor 1s shop_db")
        try rig.waitFor(1, "conclave problem ls | grep login-refused")
        try rig.waitFor(1, "conclave status | tee /dev/stderr | grep 'shop_0123456789ab; the cluster uses \(login)'")
        try rig.must(1, "\(psql) -c 'DROP ROLE shop_0123456789ab'")
        try rig.must(1, "conclave secret rotate --monitor 1s --wait shop_login")
        try rig.waitFor(1, "\(backUpCluster) && conclave status --check")
    }

    private func expectHeldServiceIsScaled(_ rig: Rig) throws {
        try rig.must(1, "TAG=2 conclave stack deploy -c \(Self.stack) shop")
        try rig.waitFor(1, "conclave problem ls | grep deploy-held")
        #expect(try rig.must(on: "m1", "conclave service scale -q shop_app=0 2>&1") == "shop_app scaled to 0")
        try rig.must(1, "conclave stack rollback --detach shop")
        try rig.waitFor(1, "conclave exec shop_app.1 true && \(backUpCluster) && conclave status --check")
    }

    /// The new deploy has an internal network, and its command and its leader end at once.
    private func expectDataOutlivesStack(_ rig: Rig) throws {
        try rig.must(1, "conclave service run shop_app psql -c 'INSERT INTO visits DEFAULT VALUES'")
        try rig.must(1, "conclave stack rm shop && echo 'networks: {default: {internal: true}}' >>\(Self.stack)")
        try rig.must(1, "conclave stack deploy -c \(Self.stack) shop")
        try rig.control("kill", ["m1"])
        try rig.control("daemon", ["m1"])
        let counts = "SELECT count(*) FROM visits UNION ALL SELECT count(*) FROM pg_roles WHERE rolcanlogin"
        try rig.waitFor(1, "conclave exec shop_app.1 psql -Atc '\(counts)' | xargs | grep -x '1 2'")

        try rig.must(
            1, "setsid conclave-gateway --listen unix:///run/api.sock -H $CONCLAVE_HOST >/dev/null 2>&1 </dev/null &")
        try rig.waitFor(1, "docker -H unix:///run/api.sock stack ls")
        #expect(try rig.run(on: "m1", "docker -H unix:///run/api.sock stack rm shop").output.contains("generated once"))
        #expect(try rig.must(on: "m1", "conclave secret ls -q -f name=shop_db_password | wc -l") == "1")
        let generation = try rig.run(on: "m1", "conclave secret update --dry-run --generate password shop_db_password")
        #expect(generation.output.contains("its server would not know a generated value"))
    }
}
