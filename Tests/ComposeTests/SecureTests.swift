import Meanings
import Model
import Testing
import Text

@testable import Compose

struct SecureTests {
    @Test func `equal values become one secret, and comments and order stay`() throws {
        let secured = try Secured(
            """
            # The shop
            services:
              app:
                image: app  # pinned later
                environment:
                  - DATABASE_URL=postgres://shop:${DB_PASSWORD}@${HOST:-db}/shop
                  - DEBUG=0

              db:
                environment:
                  POSTGRES_USER: shop
                  POSTGRES_PASSWORD: ${DB_PASSWORD}
                image: postgres
            """, dotEnv: "# passwords\nDB_PASSWORD=hunter2\n")
        let wanted = """
            # The shop
            services:
              app:
                image: app  # pinned later
                environment:
                  - 'DATABASE_URL=postgres://shop:{{secret "db_password" | url}}@${HOST:-db}/shop'
                  - DEBUG=0
                secrets:
                  - db_password

              db:
                environment:
                  POSTGRES_USER: shop
                  POSTGRES_PASSWORD: '{{secret "db_password"}}'
                image: postgres
                secrets:
                  - db_password

            secrets:
              db_password: {external: true, name: shop_db_password}
            """
        #expect(secured.text == wanted)
        #expect(secured.stack.moved.flatMap(\.locations).map { "\($0.file):\($0.line)" } == [".env:2"])
        #expect(try secured.keepsVariables() && secured.left == [])
    }

    @Test(arguments: [
        "services: {a: {image: a, environment: {PASSWORD: hunter2}, secrets: []}}",
        "services:\r\n  a:\r\n    image: a\r\n    environment:\r\n    - PASSWORD=hunter2\r\n",
        "\u{feff}services:\n  a:\n    image: é\n    environment: {É: é, PASSWORD: \"hunter2\"}\n...\n",
        "services:\n  a:\n    image: a\n    environment:\n      PASSWORD: |\n        hunter2\n      B: b\n",
        "services:\n  a:\n    image: a\n    environment: [TOKEN]\n",
        "services:\n  a:\n    image: a\n    environment:\n      TOKEN:\n",
        "services:\n  a:\n    image: a\n    env_file: a.env\n",
        "services:\n  a:\n    image: a\n    env_file: a.env\n    environment: [B=b]\n",
        "x-a: &a {image: a, environment: {PASSWORD: hunter2}}\nservices:\n  a: {<<: *a}\n  b:\n    <<: *a\n",
        "services:\n  a: &a\n    image: a\n    environment: {PASSWORD: hunter2}\n  b:\n    <<: *a\n    environment: {}\n",
        "x-p: &p hunter2\nservices:\n  a:\n    image: a\n    environment: {PASSWORD: *p, API_KEY: *p}\n",
        "services:\n  a:\n    image: a\n    environment: {OPTS: -Ddb.password=hunter2 -Xmx1g $$HOME}\n",
        "services:\n  a:\n    image: a\n    environment: {DSN: 'Server=db;Password=hunter2;Pooling=true'}\n",
        #"{"services": {"a": {"image": "a", "environment": {"PASSWORD": "hunter2"}}}}"#,
    ])
    func `every way to write a variable gives the same variables without the value`(text: String) throws {
        let secured = try Secured(
            text, dotEnv: text.contains("TOKEN") ? "TOKEN=hunter2" : "", envFile: "API_KEY=hunter2")
        #expect(secured.values == ["hunter2"] && !secured.text.contains("hunter2"), "\(secured.text)")
        #expect(try secured.keepsVariables())
    }

    @Test(arguments: ["p%40ss%2Fw", "p%2fss", "p!ss(w)", "100%", "pä$$w", "a'b"])
    func `the password of a URL stays as it is spelt`(password: String) throws {
        let url = "URL: \"amqp://ann:\(password)@queue/\""
        let secured = try Secured("services:\n  a:\n    image: a\n    environment:\n      \(url)\n")
        #expect(try secured.keepsVariables() && secured.values.count == 1)
    }

    @Test(arguments: [
        #"PASSWORD: "hunter2\n""#, #"PASSWORD: "hunter2\r\n\n""#, #"OPTS: "password='hunter2\n' b\n""#,
        #"OPTS: "-k ${API_KEY}""#, #"JSON: "{${TOKEN}}""#, #"URL: "x://u:hunter2@h/\n""#,
    ])
    func `newlines and braces beside a password reach the task`(variable: String) throws {
        let secured = try Secured(
            "services: {a: {image: a, environment: {\(variable)}}}",
            variables: ["API_KEY": "hunter2\n", "TOKEN": "hunter2"])
        #expect(try secured.keepsVariables() && !secured.text.contains("hunter2"), "\(secured.text)")
        #expect(secured.values.count == 1)
    }

    @Test func `a password that a deploy would read as a template is named`() throws {
        let secured = try Secured(
            #"services: {a: {image: a, environment: {A_PASS: 'ab{{cd', B_PASS: '{{ .Task.Name }}', C_PASS: 'a{{.X}}b', D_PASS: 'a{{.X}}{{b'}}}"#
        )
        #expect(secured.stack.leftovers.map(\.subject) == ["A_PASS", "D_PASS"])
        #expect(secured.values == ["a{{.X}}b"])
    }

    @Test(arguments: [
        ("SMTP_PASSWORD: 'pw{{ .X }}123'", "pw{{ .X }}123", #"{{secret "smtp_password"}}"#),
        ("SMTP_PASSWORD: $V", "pw{{.}}123", #"{{secret "smtp_password"}}"#),
        ("OPTS: 'a password=pw{{ .X }}123 b'", "pw{{ .X }}123", #"a password={{secret "opts_password"}} b"#),
        (
            "HOOK: 'https://u:hunter2@h/{{ .ID }}'", "hunter2",
            #"https://u:{{secret "hook_password" | url}}@h/{{"{{"}} .ID }}"#
        ),
    ])
    func `a password is moved with a program's own template in it, or beside it`(
        variable: String, password: String, deployed: String
    ) throws {
        let secured = try Secured(
            "services: {a: {image: a, environment: {\(variable)}}}",
            dotEnv: variable.contains("$") ? "V=pw{{.}}123" : "")
        #expect(secured.values == [password] && secured.left.isEmpty, "\(secured.left)")
        #expect(try secured.after.services.first?.task?.program?.environment.map(\.variableValue) == [deployed])
        #expect(StackCredentials.plainVariables(of: try secured.after.services).isEmpty)
    }

    @Test func `a deploy notices a plain password with a program's own template`() {
        let read = ReadStack(service: "environment: {A_PASS: 'pw{{.X}}123', B_TOKEN: '{{ .Token }}'}")
        #expect(StackCredentials.plainVariables(of: read.definition.services) == ["A_PASS"])
    }

    @Test func `a password inside a block of a program's own template stays, and is named`() throws {
        let secured = try Secured(
            "services: {a: {image: a, environment: {A: '{{if .X}}${API_TOKEN}{{end}}'}}}",
            variables: ["API_TOKEN": "hunter2"])
        #expect(secured.values.isEmpty && secured.left == ["f:1 API_TOKEN"])
    }

    @Test func `a variable that the user names is moved, or left with a reason`() throws {
        let text = "services: {a: {image: a, environment: {A: '{{ .X }}', B: 'b{{.Task.Slot}}', C: 'true', D: ''}}}"
        let reader = StackReader(StackContext(stack: "shop", variables: [:], folder: "/srv") { _ in .success([]) })
        let found = try StackCredentials(
            [.init(name: "f", text: Array(text.utf8))], reader, also: ["A", "B", "C", "D"])
        #expect(found.credentials.map(\.value) == ["{{ .X }}"])
        #expect(found.leftovers.map(\.subject) == ["B", "C"])
    }

    @Test func `the URL of a webhook is a credential`() throws {
        let secured = try Secured(
            "services: {a: {image: a, environment: {SLACK_URL: 'https://h/T', HOME_URL: 'https://h', WEBHOOK_URL: 'https://h/'}}}"
        )
        #expect(try secured.keepsVariables() && secured.values == ["https://h/T"])
    }

    @Test func `a password and its encoding in a URL are one secret`() throws {
        let secured = try Secured("services: {a: {image: a, environment: {PASS: p@ss, URL: 'x://u:p%40ss@h'}}}")
        #expect(try secured.keepsVariables() && secured.values == ["p@ss"])
    }

    @Test func `a later file's value is moved, and the one that it overrides is named`() throws {
        let secured = try Secured(
            "services:\n  a:\n    image: a\n    environment: {PASSWORD: first}\n",
            "services:\n  a:\n    environment: {PASSWORD: second}\n")
        #expect(try secured.keepsVariables() && secured.values == ["second"] && secured.left == ["f:4 PASSWORD"])
    }

    @Test func `what can't be moved is named by its line`() throws {
        let secured = try Secured(
            """
            services:
              cache:
                image: redis
                command: redis-server --requirepass ${REDIS_PASSWORD}
                labels: {backup.password: hunter3}
            """, dotEnv: "REDIS_PASSWORD=hunter2")
        #expect(secured.values == [])
        #expect(secured.left.prefix(2) == ["f:4 services.cache.command", "f:5 services.cache.labels"])
        #expect(!secured.stack.leftovers.contains { $0.reason.contains("hunter") })
    }

    @Test(arguments: [
        "PGPASSWORD", "MYSQL_PWD", "SECRET_KEY_BASE", "jwtSecret", "AWS_SECRET_ACCESS_KEY", "APP_KEY",
        "ENCRYPTION_PRIMARY_KEY", "APP_KEYS", "APP_PREVIOUS_KEYS",
    ])
    func `these names are credentials`(name: String) { #expect(CredentialSigns.isCredential(name: name)) }

    @Test(arguments: [
        "POSTGRES_PASSWORD_FILE", "ALLOW_EMPTY_PASSWORD", "TOKEN_TTL", "PUBLIC_KEY", "TOKEN_REALM", "PWD",
        "AWS_ACCESS_KEY_ID", "AUTHORIZED_KEYS", "SSH_KEYS",
    ])
    func `these names are none`(name: String) { #expect(!CredentialSigns.isCredential(name: name)) }
}
