import Bytes
import DockerSpecs
import Model
import SwarmMove
import Text
import Wire

extension FuzzTarget {
    /// The body of a request that creates or updates a service, or creates a network.
    static let dockerSpecs = FuzzTarget(
        name: "docker-specs", variants: 5,
        seeds: { [fullService, scheduledJob, network].map { Bytes(utf8: $0) } },
        run: { (input) throws(Broken) in
            guard let json = try? JSON.read(unsafe Array(input)) else { return }
            if let spec = try? NetworkSpec(apiJSON: json) {
                let shown = ShownNetwork { $0.network = Network { $0.spec = spec } }.apiJSON
                try Broken.unless(shown["Name"]?.string == spec.name, "the network has another name")
            }
            for held in [nil, heldService] {
                guard let spec = try? ServiceSpec(apiJSON: json, held: held, networks: []) else { continue }
                try Broken.unless((try? ServiceSpec.decode(spec.encoded())) == spec, "the spec can't be sent")
                let service = Service { $0.spec = spec }
                for defaults in [false, true] {
                    let shown = ShownService { $0.service = service }
                        .apiJSON(networks: [], insertsDefaults: defaults, hasStatus: false)
                    let again = try? ServiceSpec(apiJSON: shown["Spec"] ?? .null, held: service, networks: [])
                    try Broken.unless(again == spec, "the round trip changes \(shown.text)")
                }
            }
        })

    /// The journal of a move from Swarm. Its services are also read as Swarm's own list.
    static let moveJournal = FuzzTarget(
        name: "move-journal", variants: 2, seeds: { [Bytes(utf8: journal)] },
        run: { (input) throws(Broken) in
            guard let journal = try? MoveJournal(reading: unsafe Array(input)) else { return }
            let again = try? MoveJournal(reading: journal.json.utf8)
            try Broken.unless(again?.json.text == journal.json.text, "the round trip changes the journal")
            let rows = journal.json["Services"]?.array ?? []
            let swarm = SwarmState(nodes: rows, services: rows, tasks: rows, networks: journal.networks.map(\.creation))
            let plan = MovePlan(moving: swarm.stacks, from: swarm, to: MovePlan.Destination(), now: 0)
            try Broken.unless(plan.objections.allSatisfy { !$0.failure.message.isEmpty }, "an objection is silent")
            for moved in journal.services {
                try Broken.unless(moved.swarmService(in: swarm, isPinned: true).name == moved.name, "a name changes")
            }
        })

    private static let journal = """
        {"Format":1,"Steps":{"a":"moved"},"Nodes":{},"Versions":{"a":{"secret db":1}},"Services":[{"ID":"s",
        "Homes":[{"Slot":1,"Node":"n"}],"Healthy":1,"Spec":{"Name":"a_db","Labels":{"com.docker.stack.namespace":"a"},
        "TaskTemplate":{"ContainerSpec":{"Image":"db","Mounts":[{"Type":"volume","Source":"d","Target":"/d"}]},
        "Networks":[{"Target":"net"}]}}}],"Networks":[{"Creation":{"Name":"net","Scope":"swarm"},"Subnet":"10.9.0.0/24"}]}
        """
}

private let heldService = Service {
    $0.spec = try? ServiceSpec(apiJSON: JSON.read(fullService), held: nil, networks: [])
}

private let fullService = """
    {"Name":"s_web","Labels":{"com.docker.stack.namespace":"s","conclave.on-change":"signal:HUP",
    "conclave.secret.db.env":"A,B","conclave.secret.db.version":"2","conclave.config.c.verify":"nginx -t",
    "conclave.port.80.address":"::1","conclave.device":"/dev/fuse:r","conclave.shm-size":"1m"},
    "TaskTemplate":{"ContainerSpec":{"Image":"docker.io/library/nginx:1","Env":["C=1","D"],"Init":false,
    "StopGracePeriod":1,"CapabilityAdd":["chown"],"Ulimits":[{"Name":"nofile","Soft":1,"Hard":-1}],
    "Healthcheck":{"Test":["CMD","true"],"Interval":1000000},"DNSConfig":{"Search":["a"]},
    "Mounts":[{"Type":"volume","Target":"/v","VolumeOptions":{"Labels":{"a":"b"},"DriverConfig":{"Name":"n"}}}],
    "Secrets":[{"SecretName":"s_db","File":{"Name":"/run/secrets/db","UID":"0","Mode":755}}],
    "Configs":[{"ConfigName":"c","ConfigID":"0000000000000000000000001","File":{"Name":"c"}}]},
    "Resources":{"Limits":{"Pids":5}},"RestartPolicy":{"Condition":"any","Window":0},"Networks":[{"Target":"bridge"}],
    "Placement":{"Preferences":[{"Spread":{"SpreadDescriptor":"node.id"}}],"Platforms":[{"OS":"linux"}]}},
    "Mode":{"replicated":{"Replicas":2}},"RollbackConfig":{"FailureAction":"rollback","MaxFailureRatio":0.5},
    "EndpointSpec":{"Ports":[{"TargetPort":8,"PublishedPort":80,"Protocol":"udp"}]}}
    """

private let scheduledJob = """
    {"Labels":{"conclave.schedule":"@daily"},"Mode":{"ReplicatedJob":{"MaxConcurrent":2}},"Networks":[{"Target":"host"}],
    "TaskTemplate":{"Runtime":"container","ContainerSpec":{"Image":"conclave.invalid/host-program","Command":["a"]}}}
    """

private let network = """
    {"Name":"n","Driver":"overlay","Labels":{"a":"b"},"IPAM":{"Config":[{"Subnet":"10.1.0.0/24","Gateway":"10.1.0.1"}]}}
    """
