import Model
import SwarmMove
import Text
import Wire

/// A Swarm of the nodes m1 and w1, whose hosts have both joined the cluster.
struct Scene {
    var services: [JSON] = []
    var tasks: [JSON] = []
    var nodes = ["m1", "w1"].map { Scene.swarmNode($0) }
    var cluster = MovePlan.Destination()
    /// The networks whose subnets a user has chosen.
    var fixed: [String] = []

    static let ids = ["m1": NodeID(high: 1, low: 1), "w1": NodeID(high: 2, low: 2)]
    static let volume = #""Mounts": [{"Type": "volume", "Source": "data", "Target": "/data"}]"#

    init() {
        for (name, id) in Self.ids.sorted(by: { $0.key < $1.key }) {
            var node = Node { ($0.id, $0.name, $0.role) = (id, name, name == "m1" ? .manager : .worker) }
            node.spec = NodeSpec { $0.availability = .active }
            node.description = NodeDescription { $0.network = NodeNetwork() }
            cluster.nodes.append(node)
            cluster.surveys[id] = EngineSurvey { $0.swarmNodeID = "swarm\(name)" }
        }
    }

    static func swarmNode(_ name: String, state: String = "ready", labels: JSON = [:]) -> JSON {
        [
            "ID": JSON("swarm\(name)"), "Description": ["Hostname": JSON(name)], "Status": ["State": JSON(state)],
            "Spec": ["Availability": "active", "Labels": labels],
        ]
    }

    /// Adds a service `STACK_NAME` with a task on each of `hosts`. The texts are further members of Docker's JSON.
    mutating func add(
        _ name: String, on hosts: [String] = ["w1"], state: String = "running", image: String = "app:1",
        networks: [String] = [], labels: String = "", container: String = "", task: String = "", spec: String = "",
        service: String = ""
    ) throws {
        func members(_ texts: String...) -> String { "{" + texts.filter { !$0.isEmpty }.joined(separator: ", ") + "}" }
        let stack = name.contains("_") ? #""com.docker.stack.namespace": "\#(name.prefix { $0 != "_" })""# : ""
        let attachments = networks.map { #"{"Target": "id-\#($0)"}"# }.joined(separator: ", ")
        let template = members(
            #""ContainerSpec": \#(members(#""Image": "\#(image)""#, container))"#, #""Networks": [\#(attachments)]"#,
            task)
        let mode = spec.contains("\"Mode\"") ? "" : #""Mode": {"Replicated": {"Replicas": \#(hosts.count)}}"#
        let whole = members(
            #""Name": "\#(name)""#, #""Labels": \#(members(stack, labels))"#, #""TaskTemplate": \#(template)"#, mode,
            spec)
        services.append(try JSON.read(members(#""ID": "id-\#(name)""#, #""Spec": \#(whole)"#, service)))
        for (slot, host) in hosts.enumerated() { addTask(of: name, slot: slot + 1, on: host, state: state) }
    }

    mutating func addTask(of name: String, slot: Int = 1, on host: String, state: String) {
        let isLive = ["running", "pending"].contains(state)
        let container: JSON = state == "pending" ? .null : ["ContainerID": JSON("c-\(name)")]
        tasks.append([
            "ID": JSON("t\(tasks.count)"), "ServiceID": JSON("id-\(name)"), "NodeID": JSON("swarm\(host)"),
            "Slot": JSON(slot), "DesiredState": isLive ? "running" : "shutdown",
            "Status": ["State": JSON(state), "Timestamp": "2030-01-01T00:00:00Z", "ContainerStatus": container],
        ])
    }

    mutating func addContainer(on host: String, _ change: (inout SurveyedContainer) -> Void) {
        var container = SurveyedContainer { $0.name = "backup" }
        change(&container)
        cluster.surveys[Self.ids[host] ?? .none]?.containers.append(container)
    }

    var swarm: SwarmState {
        let networks = ["public", "back"].enumerated().map { place, name -> JSON in
            [
                "Id": JSON("id-\(name)"), "Name": JSON(name), "Scope": "swarm", "Driver": "overlay",
                "IPAM": ["Config": [["Subnet": JSON("10.20.\(place).0/24")]]],
                "Options": ["com.docker.network.driver.overlay.vxlanid_list": "4097"],
            ]
        }
        let attached = fixed.map { name -> JSON in
            ["Network": ["ID": JSON("id-\(name)"), "Spec": ["IPAMOptions": ["Configs": [[:]]]]]]
        }
        return SwarmState(
            nodes: nodes, services: services, tasks: tasks + [["NetworksAttachments": .array(attached)]],
            networks: networks)
    }

    var plan: MovePlan { MovePlan(moving: swarm.stacks, from: swarm, to: cluster, now: .max) }

    /// Each with `!` in front if no option overrides it.
    var objections: [String] { plan.objections.map { ($0.isForceable ? "" : "!") + $0.failure.message } }

    var journal: MoveJournal {
        var journal = MoveJournal()
        journal.record(plan)
        return journal
    }
}
