import Bytes
import Meanings
import Model
import TestSupport
import Testing
import Wire

@testable import Compose

/// `stack secure` tells accounts apart, and lets their logins rotate.
struct SecureAccountTests {
    private static let postgres =
        "db: {image: 'postgres:17', environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: shop}}"
    private static let mariadb = """
        db: {image: mariadb, environment: {MYSQL_ROOT_PASSWORD: $PW, MYSQL_USER: ann, MYSQL_PASSWORD: $PW, MYSQL_DATABASE: d}}
        """

    private func secured(_ database: String, app: String, rotates: Bool = true) throws -> Secured {
        try Secured("services:\n  app: {image: app, \(app)}\n  \(database)\n", dotEnv: "PW=hunter2", rotates: rotates)
    }

    @Test(arguments: [
        ("{PGUSER: shop, PGPASSWORD: shop}", true), ("{URL: 'postgres://shop:shop@db'}", true),
        ("{PGUSER: shop, PGPASSWORD: shop, PGDATABASE: shop}", false), ("{URL: 'postgres://shop:shop@db/shop'}", false),
    ])
    func `a client that finds its database only by its user's name is pointed out`(
        variables: String, is isImplied: Bool
    ) throws {
        let clients = try secured(Self.postgres, app: "environment: \(variables)").stack.logins.flatMap(\.clients)
        #expect(clients.map(\.impliedDatabase) == [isImplied ? "shop" : nil])
    }

    @Test func `equal passwords of different accounts stay apart, and no name repeats the stack's`() throws {
        let variables = "SHOP_DB_URL: 'postgres://shop:shop@db/shop', SHOP_WWW_USER: shop, SHOP_WWW_PASSWORD: shop"
        let web = try secured(Self.postgres, app: "environment: {\(variables)}", rotates: false)
        #expect(web.stack.moved.map(\.key) == ["postgres_password", "www_password"])
        let root = try secured(Self.mariadb, app: "environment: {DB_USER: ann, DB_PASS: $PW}", rotates: false)
        #expect(root.stack.moved.map(\.services) == [["app", "db"], ["db"]])
        #expect(try web.keepsVariables() && root.keepsVariables())
    }

    @Test(arguments: [
        (
            "{A__db__USER: shop, A__db__NAME: shop, A__db__PASSWD: shop}",
            "A__db__USER=N A__db__NAME=shop A__db__PASSWD=P"
        ),
        ("{PGUSER: shop, PGPASSWORD: shop, ADMIN_USER: shop}", "PGUSER=N PGPASSWORD=P ADMIN_USER=shop"),
        ("{URL: 'postgres://shop:shop@db/shop'}", "URL=postgres://N:U@db/shop"),
        ("{ORM_HOST: 'db:5432', ORM_USER: shop, ORM_PASS: shop}", "ORM_HOST=db:5432 ORM_USER=N ORM_PASS=P"),
        ("{CONNECTION: 'host=db user=shop password=shop'}", "CONNECTION=host=db user=N password=P"),
        ("{PG_PASS: shop, URL: 'postgres://shop:shop@db'}", #"PG_PASS={{secret "pg_pass"}} URL=postgres://N:U@db"#),
        ("{DB: 'Host=db;Username=shop;Password=shop'}", "DB=Host=db;Username=N;Password=P"),
    ])
    func `a client gets the login wherever it has the user and the password`(variables: String, wanted: String) throws {
        let after = try secured(Self.postgres, app: "environment: \(variables)").after
        let got = (after.services[0].task?.program?.environment ?? []).joined(separator: " ")
            .replacing(#"{{secret "login_name"}}"#, with: "N").replacing(#"{{secret "login"}}"#, with: "P")
            .replacing(#"{{secret "login" | url}}"#, with: "U")
        #expect(
            got == wanted && after.services[0].task.files.count { $0.name.hasPrefix("shop_login") } == 2)
        let login = try #require(after.secrets.first { $0.name == "shop_login" })
        #expect(
            login.driver?.options.pairs.map(\.value) == ["shop", "shop", "db", "shop"]
                && login.rotation?.schedule == "30d")
        #expect(after.secrets.first { $0.name == login.rotation?.seeds["password"] }?.source == .generated("password"))
    }

    @Test func `MariaDB's driver logs in as root`() throws {
        let after = try secured(Self.mariadb, app: "environment: {DB_USER: ann, DB_PASS: $PW}").after
        let login = try #require(after.secrets.first { $0.name == "shop_login" })
        let root = after.services[1].task?.program?.secret(inVariable: "MYSQL_ROOT_PASSWORD")
        #expect(login.driver?.name == "mariadb" && login.rotation?.seeds["password"] == root?.secretName)
    }

    @Test(arguments: [
        ("healthcheck: {test: a}", true), ("healthcheck: {test: a}, deploy: {replicas: 2}", true),
        ("healthcheck: {test: a}, deploy: {update_config: {delay: 1s}}, volumes: ['/a:/a:ro']", true),
        ("user: a", false),
        ("healthcheck: {test: a}, volumes: [./a:/a]", false), ("healthcheck: {test: a}, restart: 'no'", false),
        ("healthcheck: {test: a}, ports: [{target: 80, published: 80, mode: host}]", false),
    ])
    func `start-first is added only where it is safe`(keys: String, isAdded: Bool) throws {
        let result = try secured(Self.postgres, app: "environment: {PGUSER: shop, PGPASSWORD: shop}, \(keys)")
        #expect(
            try result.stack.logins.count == 1 && (result.after.services[0].update?.order == .startFirst) == isAdded)
    }

    @Test(arguments: [
        (mariadb, "{DB_PASS: $PW}", "none is written beside DB_PASS"),
        (mariadb, "{DB_USER: root, DB_PASS: $PW}", "logs in as root, and none of its variables names a database"),
        (mariadb, "{A: b}", "no other service was found"),
        (
            "db: {image: mysql, environment: {MYSQL_USER: a, MYSQL_PASSWORD: $PW, MYSQL_DATABASE: d}}",
            "{DB_USER: a, DB_PASS: $PW}",
            "MYSQL_ROOT_PASSWORD is not set"
        ),
        (mariadb, "{DB_HOST: other.example.org, DB_USER: ann, DB_PASS: $PW}", "connects to another host"),
        (mariadb, "{DB_HOST: pooler, DB_USER: ann, DB_PASS: $PW}", "connects to another host"),
        ("db: {image: bitnami/mariadb}", "{}", "no service runs the usual image"),
    ])
    func `what can't be decided is said, and stays`(database: String, variables: String, cause: String) throws {
        let result = try secured(database, app: "environment: \(variables)")
        #expect(result.undecided.count == 1 && result.undecided[0].reason.contains(cause), "\(result.undecided)")
        #expect(try result.stack.logins.isEmpty && result.keepsVariables())
    }

    @Test func `a variable that the new file still uses is not to be removed`() throws {
        let secured = try Secured(
            """
            services:
              app: {image: a, environment: {REDIS_PASSWORD: $CACHE_PW, API_TOKEN: $TOKEN, JWT_SECRET: $INNER_SECRET}}
              cache: {image: redis, command: --requirepass $CACHE_PW, labels: {a: $OUTER}}
            """, dotEnv: "CACHE_PW=a1\nTOKEN=b2\nINNER_SECRET=c3\nOUTER=x${INNER_SECRET}")
        #expect(
            secured.stack.oldVariables.map { "\($0.name) \($0.isUsed)" } == [
                "CACHE_PW true", "TOKEN false", "INNER_SECRET true",
            ])
    }

    @Test(arguments: Effort.seeds(UInt64(1)...20))
    func `no byte of a value changes`(seed: UInt64) throws {
        var chance = SplitMix(seed: seed)
        let pieces = [
            "a", "#", " ", "$", "%40", "@", "\"", "\\n", "\n", "\r", "é", "e\u{301}", "\u{301}", "=", ":", "}}", "/",
        ]
        for _ in 0..<40 {
            let value = "p" + (0..<4).map { _ in pieces.randomElement(using: &chance) ?? "" }.joined()
            let text =
                "services: {a: {image: a, environment: [PASSWORD, 'A_TOKEN=$PASSWORD', 'URL=x://u:$PASSWORD@h']}}"
            #expect(try Secured(text, variables: ["PASSWORD": value]).keepsVariables(), "\(value.debugDescription)")
        }
    }

    @Test func `a password that a service needs in plain text is found`() {
        func use(_ keys: String) -> String? {
            StackCredentials.plainUse(of: "pw", in: ReadStack(service: keys).service)
        }
        #expect(use("healthcheck: {test: mariadb -ppw -e status}") == "healthcheck")
        #expect(
            use("command: dump --password=pw") == "command" && use("environment: [DB_PASS=pw]") == "variable DB_PASS")
        #expect(use("healthcheck: {test: mysqladmin ping -ppw}, environment: [NAME=pw]") == nil)
    }
}
