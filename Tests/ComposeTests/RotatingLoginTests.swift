import Meanings
import Model
import Testing
import Wire

@testable import Compose

/// Which accounts get a rotating login, with which rights, and what the others are told.
struct RotatingLoginTests {
    private static let bare = "{image: mariadb, environment: {MYSQL_ROOT_PASSWORD: r00t}}"
    private static let mariadb =
        "{image: mariadb, environment: {MYSQL_ROOT_PASSWORD: r00t, MYSQL_USER: ann, MYSQL_PASSWORD: pw, MYSQL_DATABASE: d}}"
    private static let postgres = "{image: postgres, environment: {POSTGRES_USER: ann, POSTGRES_PASSWORD: pw}}"
    private static let scripted = postgres.dropLast() + ", volumes: [./a.sh:/docker-entrypoint-initdb.d/a.sh]}"

    private func secured(_ database: String, _ variables: String, image: String = "app") throws -> Secured {
        try Secured(
            "services:\n  app: {image: \(image), environment: \(variables)}\n  db: \(database)\n", rotates: true)
    }

    /// Each login's options, as the new file gives them to its driver.
    private func options(_ secured: Secured) throws -> [String] {
        try secured.after.secrets.compactMap(\.driver).map { driver in
            driver.options.pairs.filter { $0.key != "host" }.map { "\($0.key)=\($0.value)" }.joined(separator: " ")
        }
    }

    /// A service's variables in the new file, with `N` and `P` for the rotating login.
    private func variables(of service: String, _ secured: Secured) throws -> [String: String] {
        let spec = try #require(try secured.after.services.first { $0.name == "shop_\(service)" })
        return (spec.task?.program?.variables ?? [:]).mapValues {
            $0.replacing(#"{{secret "login_name"}}"#, with: "N").replacing(#"{{secret "login"}}"#, with: "P")
        }
    }

    // MARK: - Rights

    @Test(arguments: [
        ("{A_URL: 'mysql://ann:pw@db/d', B_URL: 'mysql://ann:pw@db:3306/q%20r?a=/b'}", ["d", "q r"]),
        ("{DB_USER: ann, DB_PASS: pw, DB_NAME: d, QUEUE_DB_NAME: q, CACHE_DATABASE: c}", ["d", "c", "q"]),
        ("{DB_USER: ann, DB_PASS: pw, JOBS_URL: 'jdbc:mysql://db/j', OTHER_URL: 'jdbc:mysql://other/o'}", ["d", "j"]),
        ("{DB_USER: ann, DB_PASS: pw, DB_DSN: 'mysql:host=db;dbname=p'}", ["d", "p"]),
        ("{DB_USER: ann, DB_PASS: pw, DATABASE: mysql, DB_TABLE_NAME: t, REDIS_DATABASE: r, APP_NAME: a}", ["d"]),
        ("{DB_USER: ann, DB_PASS: pw, STATS_DB_NAME: s, STATS_DB_PASS: other, BACKUP_DATABASE: 'true'}", ["d"]),
        ("{URL: 'mysql://root:r00t@db/blog'}", ["blog"]),
        ("{DB: 'Server=db;Uid=root;Pwd=x;Password=r00t;Database=blog'}", ["blog"]),
        ("{db__link__user: root, db__link__password: r00t, db__link__database: blog}", ["blog"]),
        ("{DB_HOST: db, DB_USER: bob, DB_PASS: own, DB_NAME: wiki}", ["wiki"]),
    ])
    func `a login gets the databases that its clients name, and no others`(variables: String, wanted: [String]) throws {
        #expect(try secured(Self.mariadb, variables).stack.logins.map(\.rights) == [.databases(wanted)])
    }

    @Test(arguments: [
        (mariadb, "{URL: 'mysql://ann:pw@db/d'}", "database=d"),
        (mariadb, "{URL: 'mysql://root:r00t@db/d'}", "database=d"),
        (mariadb, "{URL: 'mysql://ann:pw@db/q'}", "database=d other-databases=q require-databases=false"),
        (bare, "{URL: 'mysql://root:r00t@db/blog'}", "database=blog require-databases=false"),
        (postgres, "{URL: 'pg://db:5432?u=ann&p=pw&d=other'}", "admin=ann database=ann role=ann"),
        (String(scripted), "{URL: 'postgres://bob:own@db/wiki'}", "admin=ann database=ann role=bob"),
    ])
    func `the driver requires only a database that the server's variables create`(
        database: String, variables: String, wanted: String
    ) throws {
        #expect(try options(secured(database, variables)) == [wanted])
    }

    @Test func `a login may come only from the hosts that the image allows its user`() throws {
        let limited = Self.mariadb.replacing("MYSQL_USER:", with: "MARIADB_USER_HOST: '10.0.%', MYSQL_USER:")
        #expect(try options(secured(limited, "{URL: 'mysql://ann:pw@db/d'}")) == ["database=d user-host=10.0.%"])
        #expect(try options(secured(limited, "{URL: 'mysql://root:r00t@db/d'}")) == ["database=d"])
    }

    @Test func `each account gets a login of its own, and the server's own user gets the first`() throws {
        let result = try secured(Self.mariadb, "{A_URL: 'mysql://root:r00t@db/blog', B_URL: 'mysql://ann:pw@db/d'}")
        #expect(result.stack.logins.map(\.key) == ["login", "root_login"])
        #expect(result.stack.logins.map(\.rights) == [.databases(["d"]), .databases(["blog"])])
    }

    @Test(arguments: [
        (postgres, "postgres://ann:pw@db/ann", true), (String(scripted), "postgres://bob:own@db/ann", false),
        (bare, "mysql://root:r00t@db/mysql", true), (bare, "mysql://root:r00t@db/blog", false),
    ])
    func `a login that is a superuser is known as one`(database: String, url: String, isSuperuser: Bool) throws {
        #expect(try secured(database, "{URL: '\(url)'}").stack.logins.map(\.rights.isSuperuser) == [isSuperuser])
    }

    @Test func `a password without a user is root's if no other account has it`() throws {
        let result = try secured(Self.bare, "{REDMINE_DB_MYSQL: db, REDMINE_DB_PASSWORD: r00t}")
        #expect(result.stack.moved.map(\.services) == [["app", "db"]])
    }

    @Test(arguments: [
        ("{replicas: 2}", true), ("{replicas: 2, update_config: {parallelism: 0}}", false), ("{replicas: 1}", false),
        ("{update_config: {order: start-first}}", true), ("{update_config: {order: stop-first}}", false),
    ])
    func `a client pauses only if all its tasks stop at once`(deploy: String, staysUp: Bool) throws {
        let result = try secured(Self.postgres, "{PGUSER: ann, PGPASSWORD: pw}, deploy: \(deploy)")
        #expect(result.stack.logins.flatMap(\.clients).map(\.staysUp) == [staysUp])
    }

    // MARK: - Anchors

    private static let login = "POSTGRES_USER: ann, POSTGRES_PASSWORD: pw"

    @Test(arguments: [
        "x-e: &e {\(login)}\nservices:\n  app: {image: a, environment: *e}\n  db: {image: postgres, environment: *e}",
        "x-e: &e {\(login)}\nservices:\n  app:\n    image: a\n    environment:\n      <<: *e\n      A: b\n"
            + "  db:\n    image: postgres\n    environment:\n      <<: *e\n",
        "services:\n  app: {image: a, environment: &e {\(login)}}\n  db: {image: postgres, environment: *e}",
        "services:\n  db: {image: postgres, environment: &e {\(login)}}\n  app: {image: a, environment: {<<: *e}}",
        "x-s: &s {environment: {\(login)}}\nservices:\n  app: {<<: *s, image: a}\n  db: {<<: *s, image: postgres}",
        "x-s: &s {environment: [POSTGRES_USER=ann, POSTGRES_PASSWORD=pw]}\nservices:\n  app: {<<: *s, image: a}\n"
            + "  db: {<<: *s, image: postgres}",
        "services:\n  app: {image: a, environment: &e [POSTGRES_USER, POSTGRES_PASSWORD]}\n"
            + "  db: {image: postgres, environment: *e}",
        "services:\n  db: {image: postgres, environment: {POSTGRES_USER: &u ann, POSTGRES_PASSWORD: &p pw}}\n"
            + "  app:\n    image: a\n    environment:\n      POSTGRES_USER: *u\n      POSTGRES_PASSWORD: *p\n      A: *u\n",
        "x-u: &u ann\nx-p: &p pw\nservices:\n  app: {image: a, environment: {POSTGRES_USER: *u, POSTGRES_PASSWORD: *p}}\n"
            + "  db: {image: postgres, labels: {a: *u}, environment: {POSTGRES_USER: *u, POSTGRES_PASSWORD: *p}}",
    ])
    func `a server keeps its own login when an anchor shares it with a client`(text: String) throws {
        let result = try Secured(text, dotEnv: "POSTGRES_USER=ann\nPOSTGRES_PASSWORD=pw", rotates: true)
        let (app, server) = (try variables(of: "app", result), try variables(of: "db", result))
        #expect(app["POSTGRES_USER"] == "N" && app["POSTGRES_PASSWORD"] == "P", "\(result.text)")
        #expect(server == ["POSTGRES_USER": "ann", "POSTGRES_PASSWORD": #"{{secret "postgres_password"}}"#])
        #expect(!result.text.contains("pw"))
    }

    // MARK: - Images that save their login

    @Test(arguments: ["nextcloud:apache", "docker.io/library/nextcloud"])
    func `Nextcloud gets the variables that override its saved login`(image: String) throws {
        let wanted = ["POSTGRES_USER": "N", "POSTGRES_PASSWORD": "P", "NC_dbuser": "N", "NC_dbpassword": "P"]
        for more in ["", ", NC_dbuser: ann, NC_dbpassword: pw, NC_dbhost: db"] {
            let result = try secured(Self.postgres, "{\(Self.login)\(more)}", image: image)
            #expect(try variables(of: "app", result).filter { $0.key != "NC_dbhost" } == wanted)
        }
    }

    @Test(arguments: [
        ("matomo", "", "let its saved settings read"), ("linuxserver/nextcloud", "", "let its saved settings read"),
        ("nextcloud", "  cron: {image: nextcloud}", "give every service of that image"),
    ])
    func `a saved login that would stay in use does not rotate`(image: String, more: String, advice: String) throws {
        let result = try secured("\(Self.postgres)\n\(more)", "{\(Self.login)}", image: image)
        #expect(result.stack.logins.isEmpty && result.undecided.map { $0.advice.hasPrefix(advice) } == [true])
    }

    // MARK: - Refusals

    /// Each row has a server and a client, words of the advice, and the edit that follows it.
    @Test(arguments: [
        (bare, "{DB_USER: root, DB_PASS: r00t}", "such as DB_DATABASE", ["DB_USER:", "DB_DATABASE: d, DB_USER:"]),
        (mariadb, "{DB_PASS: pw}", "such as DB_USER=ann;", ["DB_PASS:", "DB_USER: ann, DB_PASS:"]),
        (bare, "{DB_PASS: r00t}", "DB_USER=root, and its", ["DB_PASS:", "DB_USER: root, DB_NAME: d, DB_PASS:"]),
        (mariadb, "{URL: 'mysql://ann:pw@example.org/d'}", "write db as its host", ["example.org", "db"]),
        (mariadb, "{URL: 'mysql://ann:old@db/d'}", "give both variables", [":old@", ":pw@"]),
        (mariadb, "{A: b}", "a URL with the host db", ["A: b", "URL: 'mysql://ann:pw@db'"]),
        (
            postgres, "{URL: 'postgres://bob:own@db/d'}", "/docker-entrypoint-initdb.d",
            ["image: postgres", "image: postgres, volumes: [./init:/docker-entrypoint-initdb.d]"]
        ),
        (
            mariadb.replacing("MYSQL_ROOT_PASSWORD: r00t", with: "MYSQL_RANDOM_ROOT_PASSWORD: 1"),
            "{DB_USER: ann, DB_PASS: pw}", "remove MYSQL_RANDOM_ROOT_PASSWORD, and set MARIADB_ROOT_PASSWORD",
            ["MYSQL_RANDOM_ROOT_PASSWORD: 1", "MARIADB_ROOT_PASSWORD: r00t"]
        ),
        (
            mariadb.replacing("r00t", with: "r00t, MARIADB_RANDOM_ROOT_PASSWORD: 'no'"), "{DB_USER: ann, DB_PASS: pw}",
            "For one with data, take the GENERATED ROOT PASSWORD", [", MARIADB_RANDOM_ROOT_PASSWORD: 'no'", ""]
        ),
        (
            mariadb.replacing("r00t", with: "r00t, MYSQL_ROOT_HOST: localhost"), "{DB_USER: ann, DB_PASS: pw}",
            "remove MYSQL_ROOT_HOST", [", MYSQL_ROOT_HOST: localhost", ""]
        ),
    ])
    func `the edit that a refusal names gives the client a rotating login`(
        database: String, variables: String, advice: String, edit: [String]
    ) throws {
        let refused = try secured(database, variables)
        #expect(refused.undecided.map { $0.advice.contains(advice) } == [true], "\(refused.undecided)")
        #expect(try refused.stack.logins.isEmpty && refused.keepsVariables())
        let edited = try secured(
            database.replacing(edit[0], with: edit[1]), variables.replacing(edit[0], with: edit[1]))
        #expect(edited.stack.logins.count == 1 && edited.undecided.isEmpty, "\(edited.undecided)")
    }

    @Test(arguments: [
        ("{DB_ROOT_PASSWORD: r00t}", "no edit helps"),
        ("{DB_ADMIN_USER: root, DB_ADMIN_PASSWORD: r00t, DB_NAME: d}", "no edit helps"),
        ("{URL: 'mysql://reader:own@db/d'}", "in the option privileges"),
        ("{URL: 'mysql://ann:pw@db/a,b'}", "write a plain name"),
    ])
    func `a client whose rights would change keeps its login`(variables: String, advice: String) throws {
        let result = try secured(Self.mariadb, variables)
        #expect(result.undecided.map { $0.advice.contains(advice) } == [true], "\(result.undecided)")
        #expect(try result.stack.logins.isEmpty && result.keepsVariables())
    }
}
