import DockerSpecs
import Model
import Testing
import Text
import Wire

struct UpdatingTests {
    private static let labelled = stackBody.labelled([
        "on-change": "signal:HUP", "verify": "nginx -t", "reaction-timeout": "1m",
        "secret.db.1.on-change": "exec:a 'b c'",
        "secret.s_db.1.version": "3", "secret.db.env": "DB", "config.site.env": "SITE", "docker-api": "discover",
        "on-partition": "stop", "secret-memory": "preferred", "device": "/dev/a:r, /dev/b", "shm-size": "1k",
        "port.8080.address": "127.0.0.1", "drain": "0",
    ])

    /// The same settings, as `conclave` stores them.
    private func unlabelled() throws -> ServiceSpec {
        var spec = try created(stackBody)
        spec.task = try created(Self.labelled).task
        spec.task?.container?.registry = SecretReference { $0.secretName = "login" }
        spec.task?.container?.lookup = 2
        spec.task?.forceUpdate = 4
        return spec
    }

    @Test func `labels set options, and their removal clears them`() throws {
        let spec = try created(Self.labelled)
        let (task, program) = (try #require(spec.task), spec.program)
        #expect(
            program.reaction
                == Reaction { ($0.signal, $0.verify, $0.timeoutMilliseconds) = ("HUP", ["nginx", "-t"], 60_000) })
        #expect(program.secrets.map(\.version) == [3, 3])
        #expect(program.secrets.map(\.reaction?.command) == [["a", "b c"], nil])
        #expect(program.hiddenVariables == ["DB", "SITE"])
        #expect(program.devices.map(\.permissions) == ["r", ""])
        #expect(program.shmBytes == 1024)
        #expect(task.dockerAPI == .discover && task.onPartition == .stop && task.memory == .preferred)
        #expect(task.ports.first?.address == "127.0.0.1")
        #expect(try spec.updated(Self.labelled) == spec)
        #expect(try spec.updated(stackBody) == created(stackBody))
        #expect(try created(stackBody).updated(Self.labelled) == spec)
    }

    @Test func `a fresh spec keeps what it can't say`() throws {
        #expect(try unlabelled().updated(stackBody) == unlabelled())
    }

    @Test func `reactions and variables follow a replaced secret, and a pin does not`() throws {
        for held in [try unlabelled(), try created(Self.labelled)] {
            let secrets = try held.updated(held.shown().with("\(container)/Secrets", [secretJSON("new", at: "db")]))
                .program.secrets
            #expect(secrets.map(\.secretName) == ["new", "new"])
            #expect(secrets.map(\.secretID.low) == [3, 3])
            #expect(secrets.map(\.version) == [0, 0])
            #expect(secrets.map(\.reaction) == held.program.secrets.map(\.reaction))
            #expect(try held.updated(held.shown().with("\(container)/Secrets", [])).program.secrets.isEmpty)
        }
    }

    @Test func `a port keeps its address when one of its numbers changes`() throws {
        for port: JSON in [["TargetPort": 81, "PublishedPort": 8080], ["TargetPort": 80, "PublishedPort": 9090]] {
            #expect(
                try unlabelled().updated(stackBody.with("EndpointSpec/Ports", [port])).task?.ports.map(\.address) == [
                    "127.0.0.1"
                ])
        }
    }

    @Test func `only another image is a change, and a login stays with its registry`() throws {
        let held = try unlabelled()
        func updated(_ image: String) throws -> ServiceSpec {
            try held.updated(held.shown().with("\(container)/Image", JSON(image)))
        }
        for same in ["nginx:latest", "docker.io/library/nginx", "nginx:latest@\(digest)"] {
            #expect(try updated(same) == held)
        }
        #expect(try updated("nginx@\(digest)b").task?.container?.image == "nginx@\(digest)b")
        #expect(try updated("nginx:2").task?.container?.registry != nil)
        #expect(try updated("example.com/nginx").task?.container?.registry == nil)
        let fresh = try held.updated(stackBody.with("\(container)/Image", "nginx:latest"))
        #expect(fresh.task == held.task)
        #expect(fresh.shown().at("\(container)/Image") == "nginx:latest@\(digest)")
    }

    @Test func `a timeout applies to a reaction that comes later`() throws {
        let first = stackBody.labelled(["reaction-timeout": "2s"])
        #expect(
            try created(first).updated(first.labelled(["verify": "a"])).program.reaction?.timeoutMilliseconds == 2000)
    }

    @Test func `a schedule needs a job`() throws {
        let body = stackBody.labelled(["schedule": "@daily"])
        #expect(refusal(body)?.message == "the label conclave.schedule is for jobs")
        #expect(try created(body.with("Mode/GlobalJob", [:])).job?.schedule == "@daily")
    }

    @Test func `an old client does not remove a field that it does not know`() throws {
        let held = try created(stackBody.with("\(container)/OomScoreAdj", 5))
        #expect(try held.updated(stackBody, apiMinor: 45) == held)
        #expect(try held.updated(stackBody, apiMinor: 46).program.oomScoreAdjustment == 0)
    }

    @Test(arguments: [
        ("onchange", "on-change"), ("timeout", "reaction-timeout"), ("secrets.db.1.verfy", "secret.db.1.verify"),
        ("secret.bd.1.verify", "secret.db.1.verify"), ("config.env", "config.NAME.env"),
    ])
    func `a misspelt label is refused with the nearest name`(typed: String, meant: String) {
        #expect(refusal(stackBody.labelled([typed: "a"]))?.advice == "conclave.\(meant)")
    }
}
