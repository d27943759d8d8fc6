import Meanings
import Model
import Testing
import Wire

@testable import Compose

struct SecureAgainTests {
    private static func shop(password: String, more: String = "") -> String {
        """
        services:
          app:
            image: app:1
            environment:
              DATABASE_URL: "postgres://shop:\(password)@${HOST:-db}/shop${OPTIONS}"
          db:
            image: postgres
            environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: "\(password)"}
        \(more)
        """
    }

    @Test func `a renamed service keeps a password that has left the variable file`() throws {
        func file(_ name: String) -> String {
            "services: {\(name): {image: \(name), environment: {API_TOKEN: $TOKEN}}}"
        }
        var project = SecuredProject()
        try project.secure(file("app"), dotEnv: "TOKEN=abcdef123456")
        let template = try #require(project.variable("API_TOKEN", of: "app"))
        try project.secure(file("web"))
        #expect(project.variable("API_TOKEN", of: "web") == template && project.values.count == 1)
    }

    @Test(arguments: ["running", "last file", "name"])
    func `a retired password is not stored again, and the login keeps its seed`(record: String) throws {
        var project = SecuredProject()
        try project.secure(Self.shop(password: "hunter2"), rotates: true)
        let first = project.text
        project.values["postgres_password"] = "random"
        if record != "running" { project.running = [] }
        if record != "last file" { project.lastFiles = [] }
        try project.secure(Self.shop(password: "hunter2"), rotates: record == "name")
        #expect(project.text == first && first.contains("x-rotate: 7d"))
        #expect(project.values == ["postgres_password": "random"] && project.differing == ["postgres_password"])
    }

    @Test(arguments: ["${PW}", "${PW:?set it}", "${PW:-}"])
    func `a password that has left the variable file keeps its secret and its login`(written: String) throws {
        var project = SecuredProject()
        try project.secure(Self.shop(password: written), dotEnv: "PW=hunter2", rotates: true)
        let first = project.text
        try project.secure(Self.shop(password: written).replacing("app:1", with: "app:2"))
        #expect(project.text == first.replacing("app:1", with: "app:2") && first.contains("x-rotate"))
        #expect(project.values == ["pw": "hunter2"] && project.differing == [])
        #expect(project.difference == ["service shop_app: changed", "    image: app:1 → app:2"])
    }

    @Test func `passwords that have left an env_file still reach their services`() throws {
        let file =
            "services:\n  app:\n    image: app\n    env_file: .env\n  db:\n    image: mariadb\n    env_file: .env\n"
        let kept = "MYSQL_USER=ann\nMYSQL_DATABASE=shop\n"
        let removed = "MYSQL_PASSWORD=a1\nMYSQL_ROOT_PASSWORD=b2\nURL=mysql://ann:a1@db/shop\nAPI_KEY=\"c3\\n\"\n"
        var project = SecuredProject()
        try project.secure(file, dotEnv: kept + removed, rotates: true)
        let (before, values) = (project.running.map { $0.task?.program?.variables }, project.values)
        try #require(project.variable("URL", of: "app")?.contains("login_name") == true)
        try project.secure(file, dotEnv: kept)
        #expect(project.running.map { $0.task?.program?.variables } == before, "\(project.text)")
        #expect(project.values == values && project.differing == [])
    }

    @Test func `a secret follows its variable, whatever the order and the names in the file`() throws {
        var project = SecuredProject()
        let (one, two) = ("  a: {image: a, environment: {PASS: one}}\n", "  b: {image: a, environment: {PASS: two}}\n")
        try project.secure("services:\n" + one + two)
        project.values = ["pass": "x", "pass_2": "y"]
        let new = "  c: {image: a, environment: {PASS: three}}\n"
        try project.secure("services:\n" + new + two.replacing("two", with: "$NEW_PASS") + one, dotEnv: "NEW_PASS=two")
        let keys = ["a", "b", "c"].map { project.variable("PASS", of: $0)?.split(separator: "\"")[1] }
        #expect(keys == ["pass", "pass_2", "pass_3"])
        #expect(project.values == ["pass": "x", "pass_2": "y", "pass_3": "three"])
        #expect(project.difference?.contains("service shop_c: added") == true)
    }

    @Test func `a client that gets a password of its own leaves the secret to the server`() throws {
        var project = SecuredProject()
        try project.secure(Self.shop(password: "hunter2"))
        project.values["postgres_password"] = "random"
        try project.secure(Self.shop(password: "hunter2").replacing("shop:hunter2", with: "ann:other"))
        #expect(project.values == ["postgres_password": "random", "database_password": "other"])
        #expect(project.variable("POSTGRES_PASSWORD", of: "db") == #"{{secret "postgres_password"}}"#)
    }

    @Test func `variables with different secrets keep them when the file makes their values equal`() throws {
        var project = SecuredProject()
        try project.secure("services: {a: {image: a, environment: {A_PASS: one, B_PASS: two}}}")
        try project.secure("services: {a: {image: a, environment: {A_PASS: $PW, B_PASS: $PW}}}", dotEnv: "PW=one")
        #expect(project.variable("B_PASS", of: "a") == #"{{secret "b_pass"}}"# && project.differing == ["b_pass"])
    }

    @Test(arguments: ["", "SERIAL=0815"])
    func `what --also has moved stays moved`(dotEnv: String) throws {
        let file = "services: {a: {image: a, environment: {LICENCE: '4711', OPTS: '-s $SERIAL'}}}"
        var project = SecuredProject()
        try project.secure(file, dotEnv: "SERIAL=0815", also: ["LICENCE", "SERIAL"])
        let first = project.text
        try project.secure(file, dotEnv: dotEnv)
        #expect(project.text == first && project.values == ["licence": "4711", "serial": "0815"])
    }

    @Test func `a stored password keeps its spelling in a URL`() throws {
        let file = "services: {a: {image: a, environment: {URL: 'x://u:${PW}@h'}}}"
        var project = SecuredProject()
        try project.secure(file, dotEnv: "PW=p!ss")
        for dotEnv in ["", "PW=plain"] {
            try project.secure(file, dotEnv: dotEnv)
            #expect(project.variable("URL", of: "a") == #"x://u:{{secret "pw"}}@h"#)
        }
    }

    @Test(arguments: ["", "ROOT_PW=r\nANN_PW=a\nBOB_PW=b"])
    func `each account keeps its login when an application's user comes before it`(dotEnv: String) throws {
        let file = """
            services:
              blog: {image: app, environment: {URL: "mysql://root:${ROOT_PW}@db/blog"}}
              wiki: {image: app, environment: {URL: "mysql://bob:${BOB_PW}@db/wiki"}}
              db:
                image: mariadb
                environment: {MYSQL_ROOT_PASSWORD: $ROOT_PW, MYSQL_USER: ann, MYSQL_PASSWORD: $ANN_PW, MYSQL_DATABASE: d}

            """
        var project = SecuredProject()
        try project.secure(file, dotEnv: "ROOT_PW=r\nANN_PW=a\nBOB_PW=b", rotates: true)
        try project.secure(
            file + #"  app: {image: app, environment: {URL: "mysql://ann:${ANN_PW}@db/d"}}"#, dotEnv: dotEnv)
        let keys = ["blog", "wiki", "app"].map { project.variable("URL", of: $0)?.split(separator: "\"")[3] }
        #expect(keys == ["login", "bob_login", "ann_login"], "\(project.text)")
        #expect(project.values == ["root_pw": "r", "ann_pw": "a", "bob_pw": "b"])
    }

    @Test func `all reasons against a login come at once, and one round of edits removes them`() throws {
        func file(wiki: String, root: String) -> String {
            """
            services:
              wiki: {image: mediawiki, environment: {\(wiki)}}
              db: {image: mariadb, environment: {MYSQL_USER: ann, MYSQL_PASSWORD: pw, MYSQL_DATABASE: d, \(root)}}
            """
        }
        var project = SecuredProject()
        try project.secure(file(wiki: "", root: "MYSQL_RANDOM_ROOT_PASSWORD: 1, MYSQL_ROOT_HOST: h"), rotates: true)
        let wanted = ["remove MYSQL_RANDOM", "remove MYSQL_ROOT_HOST", "--reads-variables wiki", "DB_USER and"]
        #expect(project.advice.count == 4 && zip(project.advice, wanted).allSatisfy { $0.contains($1) })

        let edited = file(wiki: "DB_USER: ann, DB_PASSWORD: pw", root: "MARIADB_ROOT_PASSWORD: r00t")
        for readers: Set<String> in [["wiki"], []] {
            try project.secure(edited, rotates: true, readers: readers)
            #expect(project.advice == [] && project.variable("DB_PASSWORD", of: "wiki") == #"{{secret "login"}}"#)
        }
    }

    @Test func `a login keeps its name when a second database comes`() throws {
        let more = """
              other: {image: postgres, environment: {POSTGRES_USER: ann, POSTGRES_PASSWORD: second}}
              job: {image: app, environment: {URL: "postgres://ann:second@other/ann"}}
            """
        var project = SecuredProject()
        try project.secure(Self.shop(password: "hunter2"), rotates: true)
        try project.secure(Self.shop(password: "hunter2", more: more))
        #expect(project.variable("DATABASE_URL", of: "app")?.contains(#""login" | url"#) == true)
        #expect(project.variable("URL", of: "job")?.contains(#""other_login" | url"#) == true)
    }
}
