import Foundation
import Meanings
import Model
import Text
import Wire

/// What a service runs with, in one form for a spec and for Compose's output.
enum ServiceFacts {
    struct Difference: CustomStringConvertible {
        var service: String
        /// The fact's name; that of a variable begins with `$`.
        var fact: String
        var ours: [String]?
        var theirs: [String]?

        var description: String { "\(service) \(fact): \(ours ?? []) here, and \(theirs ?? []) in Compose" }
    }

    /// Compares the services of the stack `shop` with those of Compose's project.
    ///
    /// - Parameter comparesSettings: whether the `settings` count too.
    static func differences(_ specs: [ServiceSpec], from project: ComposeJudge.Object, comparesSettings: Bool = true)
        -> [Difference]
    {
        let services = project[object: "services"]
        let keys = specs.map { String($0.name.dropFirst("shop_".count)) }
        guard keys.sorted() == services.keys.sorted() else {
            return [Difference(service: "", fact: "services", ours: keys.sorted(), theirs: services.keys.sorted())]
        }
        return zip(keys, specs).flatMap { key, spec in
            var ours = facts(of: spec)
            var theirs = facts(of: services[object: key], key, in: project)
            if comparesSettings {
                ours.merge(settings(of: spec)) { $1 }
                theirs.merge(settings(of: services[object: key], in: project)) { $1 }
            }
            return Set(ours.keys).union(theirs.keys).sorted().filter { ours[$0] != theirs[$0] }.map {
                Difference(service: key, fact: $0, ours: ours[$0], theirs: theirs[$0])
            }
        }
    }

    /// A value as its task gets it, unless it has placeholders.
    private static func withoutEscapes(_ value: String) -> String {
        var allowance = StoreLimits.filledTogetherBytes
        return (try? Template(value, .placeholders).fill([:], within: &allowance)) ?? value
    }

    private static func facts(of spec: ServiceSpec) -> [String: [String]] {
        let task = spec.task ?? TaskSpec()
        let (program, health) = (task.program ?? ProgramSpec(), task.program?.health ?? HealthCheck())
        let (limits, reserved) = (task.limits ?? Resources(), task.reservations ?? Resources())
        let names = task.networks.filter { !$0.aliases.isEmpty }.flatMap { joined in
            (joined.aliases + spec.aliases).map { "\(joined.network) \($0)" }
        }
        let times = [
            health.intervalMilliseconds, health.timeoutMilliseconds, health.startPeriodMilliseconds,
            health.startIntervalMilliseconds,
        ]
        let facts: [String: [String]] = [
            "image": [task.container?.image ?? ""], "entrypoint": program.command, "command": program.arguments,
            "user": [program.user, program.directory, program.hostname], "names": Set(names).sorted(),
            "mounts": program.mounts.filter { $0.type != .tmpfs }.map {
                "\($0.source) \(PlaceName.normalised(path: $0.target)) \($0.readOnly)"
            }.sorted(),
            "ports": Set(task.ports.map { "\($0.address) \($0.published) \($0.target) \($0.protocolName)" }).sorted(),
            "limits": [limits.memoryBytes, limits.cpuNano / 1_000_000, limits.pids, reserved.memoryBytes].map {
                "\($0)"
            },
            "check": health.test + (times + [UInt64(health.retries)]).map { "\($0)" },
        ]
        let variables = program.variables.map { ("$" + $0.key, [withoutEscapes($0.value)]) }
        return facts.merging(variables) { first, _ in first }
    }

    private static func facts(of service: ComposeJudge.Object, _ key: String, in project: ComposeJudge.Object)
        -> [String: [String]]
    {
        let (resources, health) = (service[object: "deploy"][object: "resources"], service[object: "healthcheck"])
        func limit(_ own: String, _ kind: String, _ name: String, times factor: Double = 1) -> String {
            "\(UInt64(max(0, (Double(service[text: own]) ?? Double(resources[object: kind][text: name]) ?? 0) * factor).rounded()))"
        }
        let names = service[object: "networks"].keys.flatMap { network in
            let aliases =
                [key, service[text: "container_name"]] + service[object: "networks"][object: network][texts: "aliases"]
            return aliases.filter { !["", "shop_\(key)"].contains($0) }.map {
                "\(project[object: "networks"][object: network][text: "name"]) \($0)"
            }
        }
        let mounts = service[objects: "volumes"].filter { $0[text: "type"] != "tmpfs" }.map { mount in
            let (source, target) = (mount[text: "source"], PlaceName.normalised(path: mount[text: "target"]))
            let name =
                source.hasPrefix("/")
                ? PlaceName.normalised(path: source) : project[object: "volumes"][object: source][text: "name"]
            return "\(name) \(target) \(mount["read_only"] != nil)"
        }
        let ports = service[objects: "ports"].map {
            "\($0[text: "host_ip"].replacing("0.0.0.0", with: "")) \(Int($0[text: "published"]) ?? 0) \($0[text: "target"]) \($0[text: "protocol"])"
        }
        let times = ["interval", "timeout", "start_period", "start_interval"].map {
            ((try? Moments.read(duration: health[text: $0])) ?? 0) / 1_000_000
        }
        let facts: [String: [String]] = [
            "image": [service[text: "image"]], "entrypoint": service[texts: "entrypoint"],
            "command": service[texts: "command"],
            "user": ["user", "working_dir", "hostname"].map { service[text: $0] }, "names": Set(names).sorted(),
            "mounts": mounts.sorted(), "ports": Set(ports).sorted(),
            "limits": [
                limit("mem_limit", "limits", "memory"), limit("cpus", "limits", "cpus", times: 1000),
                limit("pids_limit", "limits", "pids"), limit("mem_reservation", "reservations", "memory"),
            ],
            "check": (health["disable"] == nil ? health[texts: "test"] : ["NONE"])
                + (times + [Int64(health[text: "retries"]) ?? 0]).map { "\($0)" },
        ]
        let variables = service[object: "environment"].compactMap { name, value in
            (value as? String).map { ("$" + name, [$0]) }
        }
        return facts.merging(variables) { first, _ in first }
    }
}
