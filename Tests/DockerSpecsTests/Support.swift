import DockerSpecs
import Model
import Text
import Wire

let container = "TaskTemplate/ContainerSpec"
let digest = "sha256:" + String(repeating: "a", count: 64)
let hostProgram = "conclave.invalid/host-program:latest"
let front = Network {
    $0.id = NetworkID(high: 7, low: 7)
    $0.spec = NetworkSpec { $0.name = "front" }
    ($0.base, $0.prefix) = (10 << 24, 24)
}

func secretJSON(_ name: String, at target: String) -> JSON {
    let id = SecretID(high: 1, low: UInt64(name.count))
    return [
        "File": ["Name": JSON(target), "UID": "0", "GID": "0", "Mode": 292], "SecretID": "\(id)",
        "SecretName": JSON(name),
    ]
}

/// A fresh spec, as `docker stack deploy` sends it.
let stackBody: JSON = [
    "Name": "s_web", "Labels": ["com.docker.stack.namespace": "s"],
    "TaskTemplate": ["ContainerSpec": ["Image": "nginx", "Secrets": [secretJSON("s_db.1", at: "db")]]],
    "EndpointSpec": ["Ports": [["TargetPort": 80, "PublishedPort": 8080]]],
]

func created(_ json: JSON) throws -> ServiceSpec { try ServiceSpec(apiJSON: json, held: nil, networks: [front]) }

func refusal(_ json: JSON) -> Failure? {
    do { _ = try created(json) } catch { return error as? Failure }
    return nil
}

extension ServiceSpec {
    var program: ProgramSpec { task?.program ?? ProgramSpec() }

    private var service: Service { Service { ($0.spec, $0.imageDigest) = (self, digest) } }

    func shown(defaults: Bool = false) -> JSON {
        ShownService { $0.service = service }.apiJSON(networks: [front], insertsDefaults: defaults, hasStatus: false)
            .at("Spec")
    }

    func updated(_ json: JSON, apiMinor: Int = 47) throws -> ServiceSpec {
        try ServiceSpec(apiJSON: JSON.read(json.text), held: service, networks: [front], apiMinor: apiMinor)
    }
}

extension JSON {
    /// The member at `A/B/0/C`, or `null`.
    func at(_ path: String) -> JSON {
        path.split(separator: "/").reduce(self) { json, key in
            if let place = Int(key) { json.array?.dropFirst(place).first ?? .null } else { json[String(key)] ?? .null }
        }
    }

    /// A copy with another member at `A/B/C`; `null` removes it.
    func with(_ path: String, _ value: JSON) -> JSON {
        let parts = path.split(separator: "/", maxSplits: 1).map(String.init)
        var members = object ?? JSONObject()
        let member = parts.count == 1 ? value : at(parts[0]).with(parts[1], value)
        members[parts[0]] = member == .null ? JSON?.none : .some(member)
        return .object(members)
    }

    func labelled(_ labels: KeyValuePairs<String, JSON>) -> JSON {
        labels.reduce(self) { $0.with("Labels/conclave.\($1.key)", $1.value) }
    }
}
