import Bytes
import DockerSpecs
import Meanings
import Model
import TestSupport
import Testing
import Text
import Wire

struct RoundTripTests {
    @Test(arguments: Effort.seeds(UInt64(1)...4))
    func `reading, modifying and writing changes only what was modified`(seed: UInt64) throws {
        let maker = SpecMaker(seed: seed)
        for _ in 0..<50 {
            var held = maker.service()
            let json = Self.withHabits(held.shown(defaults: maker.pick(false, true)))
            try #require(try held.updated(json) == held)
            let changed = try held.updated(json.with("\(container)/User", "new").with("Labels/new", "1"))
            held.task?.program?.user = "new"
            held.labels["new"] = "1"
            try #require(changed == held)
        }
    }

    /// Finds a field that is written and read, but not merged.
    @Test(arguments: Effort.seeds(UInt64(1)...4))
    func `an update to any other spec shows that spec`(seed: UInt64) throws {
        let maker = SpecMaker(seed: seed)
        for _ in 0..<50 {
            var (held, wanted) = (maker.service(), maker.service())
            (wanted.labels, wanted.job) = (held.labels, nil)
            held.task?.forceUpdate = 0
            let json = wanted.shown(defaults: true)
            let differences = Self.facts(try held.updated(json).shown(defaults: true)).symmetricDifference(
                Self.facts(json))
            // A file's default owner and mode depend on the runner.
            if held.task?.runner == wanted.task?.runner { try #require(differences == []) }
        }
    }

    private static func facts(_ json: JSON, _ path: String = "") -> Set<String> {
        if let object = json.object {
            return Set(zip(object.keys, object.values).flatMap { facts($1, "\(path)/\($0)") })
        }
        return Set((json.array ?? [json]).map { "\(path)=\($0.text)" })
    }

    /// Reorders lists and adds empty objects, as the docker command and Terraform do.
    private static func withHabits(_ spec: JSON) -> JSON {
        var json = spec
        let lists = ["Env", "Mounts", "Secrets", "Configs", "Ulimits", "Groups", "Hosts"].map { "\(container)/\($0)" }
        for path in lists + ["TaskTemplate/Networks", "TaskTemplate/Placement/Constraints", "EndpointSpec/Ports"] {
            json = json.with(path, .array((json.at(path).array ?? []).reversed()))
        }
        let objects = [
            "Resources/Limits", "RestartPolicy", "LogDriver", "ContainerSpec/Healthcheck", "ContainerSpec/DNSConfig",
        ]
        for path in objects.map({ "TaskTemplate/\($0)" }) where json.at(path) == .null { json = json.with(path, [:]) }
        return json
    }
}
