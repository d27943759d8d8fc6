import Foundation
import Model
import Wire

// MARK: - The further keys of generated projects, in the forms that `ServiceAuthor` writes

extension ServiceFacts {
    static func settings(of spec: ServiceSpec) -> [String: [String]] {
        let task = spec.task ?? TaskSpec()
        let program = task.program ?? ProgramSpec()
        func lines(_ map: StringMap?) -> [String] {
            (map?.pairs ?? []).filter { !$0.key.hasSuffix("stack.namespace") }.map { "\($0.key)=\($0.value)" }
        }
        func file(_ name: String, _ target: FileTarget?, below folder: String) -> String {
            "\(name) \(path(target?.name ?? "", below: folder)) \(target?.uid ?? "") \(target?.mode ?? 0)"
        }
        var found: [String: [String]] = [:]
        found["labels"] = lines(task.container?.labels)
        found["deploy"] =
            lines(spec.labels) + (task.placement?.constraints ?? []) + ["\(spec.replicated?.replicas ?? 0)"]
        found["tmpfs"] = program.mounts.filter { $0.type == .tmpfs }.map { "\($0.target) \($0.sizeBytes)" }
        found["volumes"] = program.mounts.flatMap { mount in
            (lines(mount.volumeLabels) + (mount.noCopy ? ["nocopy"] : [])).map { "\(mount.source) \($0)" }
        }
        found["host ports"] = task.ports.filter(\.isHostMode).map { "\($0.published)" }
        found["devices"] = program.devices.map {
            "\($0.source) \($0.target.isEmpty ? $0.source : $0.target) \($0.permissions.isEmpty ? "rwm" : $0.permissions)"
        }
        found["secrets"] = program.secrets.map { file($0.secretName, $0.target, below: "/run/secrets") }
        found["configs"] = program.configs.map { file($0.configName, $0.target, below: "/run/configs") }
        found["capabilities"] = program.capabilitiesAdded
        found["dns"] = [(program.dns?.servers ?? []).joined(separator: " ")]
        found["hosts"] = program.hosts.map { $0.split(separator: " ").reversed().joined(separator: "=") }
        found["sysctls"] = lines(program.sysctls)
        found["ulimits"] = program.ulimits.map { "\($0.name) \($0.soft) \($0.hard)" }
        found["logging"] = lines(task.logging?.options) + [task.logging?.name ?? ""]
        found["read-only"] = ["\(program.readOnly)"]
        found["awaits"] = spec.dependencies.map(\.service)
        return found.mapValues { Set($0).sorted() }
    }

    static func settings(of service: ComposeJudge.Object, in project: ComposeJudge.Object) -> [String: [String]] {
        let (deploy, mounts) = (service[object: "deploy"], service[objects: "volumes"])
        func lines(_ map: ComposeJudge.Object) -> [String] { map.keys.map { "\($0)=\(map[text: $0])" } }
        func files(_ kind: String, below folder: String) -> [String] {
            service[objects: kind].map { file in
                let name = project[object: kind][object: file[text: "source"]][text: "name"]
                let target = path(file[text: file["target"] == nil ? "source" : "target"], below: folder)
                return "\(name) \(target) \(file[text: "uid"]) \(Int(file[text: "mode"], radix: 8) ?? 0)"
            }
        }
        var found: [String: [String]] = [:]
        found["labels"] = lines(service[object: "labels"])
        found["deploy"] =
            lines(deploy[object: "labels"]) + deploy[object: "placement"][texts: "constraints"]
            + ["\(Int(deploy[text: "replicas"]) ?? 1)"]
        found["tmpfs"] =
            service[texts: "tmpfs"].map(tmpfs)
            + mounts.filter { $0[text: "type"] == "tmpfs" }.map {
                "\($0[text: "target"]) \($0[object: "tmpfs"][text: "size"])"
            }
        found["volumes"] = mounts.flatMap { mount in
            let volume = project[object: "volumes"][object: mount[text: "source"]]
            let options = lines(volume[object: "labels"]) + mount[object: "volume"].keys
            return options.map { "\(volume[text: "name"]) \($0)" }
        }
        found["host ports"] = service[objects: "ports"].filter { $0[text: "mode"] == "host" }.map {
            $0[text: "published"]
        }
        found["devices"] = service[objects: "devices"].map {
            "\($0[text: "source"]) \($0[text: "target"]) \($0[text: "permissions"])"
        }
        found["secrets"] = files("secrets", below: "/run/secrets")
        found["configs"] = files("configs", below: "")
        found["capabilities"] = service[texts: "cap_add"]
        found["dns"] = [service[texts: "dns"].joined(separator: " ")]
        found["hosts"] = service[texts: "extra_hosts"]
        found["sysctls"] = lines(service[object: "sysctls"])
        found["ulimits"] = service[object: "ulimits"].map { name, limit in
            guard let both = limit as? ComposeJudge.Object else { return "\(name) \(limit) \(limit)" }
            return "\(name) \(both[text: "soft"]) \(both[text: "hard"])"
        }
        found["logging"] =
            lines(service[object: "logging"][object: "options"]) + [service[object: "logging"][text: "driver"]]
        found["read-only"] = ["\(service["read_only"] != nil)"]
        found["awaits"] = service[object: "depends_on"].compactMap { name, entry in
            let entry = entry as? ComposeJudge.Object ?? [:]
            return entry[text: "condition"] == "service_healthy" && entry["required"] as? Bool == true
                ? "shop_\(name)" : nil
        }
        return found.mapValues { Set($0).sorted() }
    }

    private static func path(_ target: String, below folder: String) -> String {
        target.hasPrefix("/") ? target : "\(folder)/\(target)"
    }

    /// For `/path` or `/path:size=2m`.
    private static func tmpfs(_ text: String) -> String {
        let parts = text.components(separatedBy: ":size=")
        let mebibytes = parts.dropFirst().first.flatMap { Int($0.dropLast()) } ?? 0
        return "\(parts[0]) \(mebibytes << 20)"
    }
}
