import Foundation
import TestSupport
import Testing

// MARK: - Each kind of login that `stack secure --rotate` knows

extension StackLoginsTests {
    /// `blog` is root, and creates its database. `shop` has two databases, and shares its variables with the server.
    /// `wiki` and `flow` have users from init scripts. `cloud` has the name of an image that saves its login.
    private static let kindsFile = """
        x-client: &client {image: client, command: sleep 1d, init: true}
        x-maria: &maria {MYSQL_USER: shop, MYSQL_PASSWORD: $SHOP_PW, MYSQL_DATABASE: shop}
        x-pg: &pg {POSTGRES_USER: boss, POSTGRES_PASSWORD: $BOSS_PW}
        services:
          blog:
            <<: *client
            environment: {DB_HOST: maria, DB_USER: root, DB_PASSWORD: $ROOT_PW, DB_NAME: blog}
          shop:
            <<: *client
            environment: {<<: *maria, QUEUE_URL: "mysql://shop:${SHOP_PW}@maria/shop_queue"}
          wiki:
            <<: *client
            environment: {DB_HOST: maria, DB_USER: wiki, DB_PASSWORD: w1kiWiki, DB_NAME: wiki}
          maria:
            image: mariadb
            environment: {<<: *maria, MYSQL_ROOT_PASSWORD: $ROOT_PW}
            volumes: ["maria:/var/lib/mysql", "./maria:/docker-entrypoint-initdb.d:ro"]
          cloud: {<<: *client, image: nextcloud, environment: *pg}
          flow:
            <<: *client
            image: postgres
            environment: {PGHOST: pg, PGUSER: flow, PGPASSWORD: fl0wFlow, PGDATABASE: flow}
          pg:
            image: postgres
            environment: *pg
            volumes: ["pg:/var/lib/postgresql/data", "./pg:/docker-entrypoint-initdb.d:ro"]
        volumes: {maria: {}, pg: {}}
        """

    private static let kindsScripts = """
        set -e; mkdir maria pg; cat >compose.yml
        printf 'SHOP_PW=Tr0ub4dor\\nROOT_PW=c0rrectHorse\\nBOSS_PW=b4tteryStaple\\n' >.env
        echo "CREATE DATABASE shop_queue;
        GRANT ALL ON shop_queue.* TO shop;
        CREATE DATABASE wiki;
        GRANT ALL ON wiki.* TO wiki IDENTIFIED BY 'w1kiWiki';" >maria/init.sql
        echo "CREATE ROLE flow LOGIN PASSWORD 'fl0wFlow'
        CREATE DATABASE flow OWNER flow" >pg/init.sql
        """

    @Test func `root, a second database, an init script's users and shared variables get logins that rotate`() throws {
        let rig = try Rig("kinds", ["m1": "docker"])
        defer { rig.tearDown() }
        try makeMariaDB(rig)
        try makePostgres(rig)
        try rig.must(1, "\(rig.docker("m1")) tag mariadb client && \(rig.docker("m1")) tag postgres nextcloud")
        try rig.must(1, Self.kindsScripts, input: Self.kindsFile)
        let report = try rig.must(1, "conclave stack secure --yes --rotate 30d k")
        #expect(!report.contains("Not rotating") && report.contains("on shop and shop_queue, and on no"), "\(report)")
        #expect(report.ranges(of: "The login is a superuser, as boss is").count == 1, "\(report)")
        try rig.must(1, "conclave stack deploy -q --wait -c compose.secure.yml k")

        func maria(_ password: String, _ user: String) -> String { "MYSQL_PWD=\(password) mariadb -h maria -u \(user)" }
        let byVariables = maria("$DB_PASSWORD", "$DB_USER")
        let queue = "login=${QUEUE_URL#*//}; login=${login%@*}; " + maria("${login#*:}", "${login%:*}")
        let cloud = "PGPASSWORD=$NC_dbpassword psql -h pg -U $NC_dbuser -At"
        try rig.must(1, "conclave exec k_blog.1 sh -c '\(byVariables) -e \"CREATE DATABASE blog\"'")
        try rig.must(1, "conclave exec k_cloud.1 sh -c '\(cloud) boss -c \"CREATE DATABASE files\"'")
        let clients = [
            ("blog", "\(byVariables) blog -Ne"), ("wiki", "\(byVariables) wiki -Ne"),
            ("shop", "\(queue) shop_queue -Ne"),
            ("shop", maria("$MYSQL_PASSWORD", "$MYSQL_USER") + " shop -Ne"), ("cloud", "\(cloud) files -c"),
            ("flow", "psql -At -c"),
        ]
        func askAll(_ statement: String) throws -> [String] {
            try clients.map { try rig.must(1, "conclave exec k_\($0).1 sh -c '\($1) \"\(statement)\"'") }
        }
        _ = try askAll("CREATE TABLE notes AS SELECT 7 AS n")
        let names = "conclave exec k_blog.1 sh -c 'echo $DB_USER' && conclave exec k_flow.1 sh -c 'echo $PGUSER'"
        let before = try rig.must(1, names).split(separator: "\n")
        try rig.must(
            1,
            "set -e; for login in maria_login maria_root_login maria_wiki_login pg_login pg_flow_login; do "
                + "conclave secret rotate --monitor 1s --wait k_$login & jobs=\"${jobs-} $!\"; done; "
                + "for job in $jobs; do wait $job; done")
        #expect(try Set(before + rig.must(1, names).split(separator: "\n")).count == 4)
        #expect(try askAll("SELECT n FROM notes") == clients.map { _ in "7\n" })
        let trespass = try rig.run(on: "m1", "conclave exec k_blog.1 sh -c '\(byVariables) shop -e \"DO 1\"'")
        #expect(trespass.output.contains("Access denied"))
        #expect(try rig.must(1, "conclave problem ls | grep -c old-password-works") == "2\n")

        let retired = try rig.must(1, "conclave stack retire-passwords -q k 2>&1")
        let remaining = retired.split(separator: "\n").filter { $0.hasPrefix("Not replaced") }
        #expect(
            remaining
                == ["db_password", "pgpassword"].map { "Not replaced: secret k_\($0), which no variable uses now" },
            "\(retired)")
        for (service, client) in clients {
            try rig.waitFor(1, "conclave exec k_\(service).1 sh -c '\(client) \"SELECT n FROM notes\"'")
        }
    }
}
