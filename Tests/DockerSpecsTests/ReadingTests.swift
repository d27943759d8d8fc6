import DockerSpecs
import Model
import Testing
import Text
import Wire

struct ReadingTests {
    @Test func `keys match in any case, and unknown members may be empty`() throws {
        var fields = try JSONFields(["name": "a", "Count": .null, "New": ["A": [], "B": 0, "C": false]], "Spec")
        #expect(try fields.string("Name") == "a")
        #expect(try fields.number("Count") == nil)
        try fields.finish()
    }

    private static let refused: [(String, JSON, String)] = [
        ("Bogus", "canary", "Bogus is not supported"), ("Name", ["canary"], "Name must be a string"),
        ("Mode/Replicated/Replicas", -1, "Mode.Replicated.Replicas"),
        ("Mode", ["Global": [:], "Replicated": [:]], "one service mode"),
        ("UpdateConfig/MaxFailureRatio", 1.5, "MaxFailureRatio"),
        ("UpdateConfig/Order", "canary", "stop-first or start-first"),
        ("EndpointSpec/Ports", [["TargetPort": 4_294_967_296]], "Ports[0].TargetPort"),
        ("EndpointSpec/Ports", [["Protocol": "sctp"]], "tcp or udp"),
        ("Networks", [["Target": "back"]], "network back not found"),
        ("\(container)/Privileges/NoNewPrivileges", true, "NoNewPrivileges"),
        ("\(container)/Mounts", [["VolumeOptions": ["Subpath": "canary"]]], "Mounts[0].VolumeOptions.Subpath"),
        ("\(container)/Labels/conclave.verify", "canary", "no effect on a container"),
    ]

    @Test func `a refusal names the member and not its value`() throws {
        for (path, value, words) in Self.refused {
            let failure = try #require(refusal(stackBody.with(path, value)), "\(path)")
            #expect(failure.message.contains(words))
            #expect(!(failure.message + failure.why + failure.advice).contains("canary"))
        }
    }

    private static let respelt: [(String, JSON)] = [
        ("\(container)/Secrets", [secretJSON("db", at: "/run/secrets/./db").with("File/Mode", 755)]),
        ("\(container)/Env", ["UNSET", "A=1"]), ("\(container)/CapabilityAdd", ["chown"]),
        ("\(container)/StopGracePeriod", 30),
        ("\(container)/StopGracePeriod", 10_000_000_000), ("TaskTemplate/RestartPolicy/Window", 0),
        ("RollbackConfig/FailureAction", "rollback"),
        ("TaskTemplate/Placement/Platforms", [["Architecture": "amd64", "OS": "linux"]]),
        ("TaskTemplate/Placement/Preferences", [["Spread": ["SpreadDescriptor": "node.id"]]]),
    ]

    @Test func `a client gets its own words back, and a second run changes nothing`() throws {
        for (path, value) in Self.respelt {
            let body = stackBody.with(path, value)
            for spec in [try created(body), try created(stackBody).updated(body)] {
                #expect(spec.shown().at(path) == value)
                #expect(spec.shown().at("Labels") == body.at("Labels"))
                #expect(try spec.updated(body) == spec)
                #expect(try spec.updated(spec.shown(defaults: true)) == spec)
            }
        }
    }

    @Test func `a config's relative target starts at the root of a container`() throws {
        let body = stackBody.with("\(container)/Configs", [["ConfigName": "c", "File": ["Name": "c"]]])
        #expect(try created(body).program.configs.first?.target?.name == "/c")
        #expect(try created(body).shown().at("\(container)/Configs/0/File/Name") == "c")
        let process = try created(body.with("\(container)/Image", JSON(hostProgram)))
        #expect(process.task?.container == nil)
        #expect(process.program.configs.first?.target?.name == "c")
    }

    @Test func `networks in the legacy place are stored by name and shown by ID`() throws {
        for target in ["front", front.apiID, front.id.short] {
            let spec = try created(stackBody.with("Networks", [["Target": JSON(target)]]))
            #expect(spec.task?.networkNames == ["front"])
            #expect(spec.shown().at("TaskTemplate/Networks/0/Target") == JSON(front.apiID))
        }
    }

    @Test func `a network has one subnet with the usual gateway`() throws {
        let pool: JSON = ["Subnet": "10.1.0.0/24", "Gateway": "10.1.0.1"]
        #expect(try NetworkSpec(apiJSON: ["IPAM": ["Config": [pool]]]).subnet == "10.1.0.0/24")
        for pools: JSON in [[pool, pool], [pool.with("Gateway", "10.1.0.9")]] {
            #expect(throws: Failure.self) { try NetworkSpec(apiJSON: ["IPAM": ["Config": pools]]) }
        }
    }

    @Test func `the label of Docker chooses a stack only at creation`() {
        let sent: StringMap = [StackLabel.dockerNamespace: "s"]
        let stored = sent.storedLabels(held: nil)
        #expect(stored[StackLabel.namespace] == "s")
        #expect(ServiceSpec { $0.labels = stored }.shown().at("Labels") == [StackLabel.dockerNamespace: "s"])
        #expect(sent.storedLabels(held: StringMap()) == sent)
        #expect(StringMap().storedLabels(held: stored) == stored)
    }
}
