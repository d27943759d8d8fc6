import Meanings
import Model
import Text

extension Service {
    /// A grant in detail; its files and reaction have the fields of a service's.
    ///
    /// - Parameter nodeName: the name for a node's ID; empty: the node was removed.
    package func grantJSON(folders: [ShownTask], nodeName: (String) -> String) -> JSON {
        let spec = spec ?? ServiceSpec()
        let grant = spec.task?.grant ?? GrantSpec()
        let program = (spec.task?.program ?? ProgramSpec()).dockerMembers
        let defaults = grant.defaults ?? FileTarget()
        var members: JSONObject = [
            "Name": .string(spec.name), "Labels": spec.labels.dockerJSON,
            "Nodes": .array(grant.nodes.map { ["ID": .string($0), "Name": .string(nodeName($0))] }),
            "Constraints": (spec.task?.placement?.constraints ?? []).dockerJSON, "Hold": .string(grant.hold.word),
            "UID": .string(defaults.uid), "GID": .string(defaults.gid), "Mode": JSON(defaults.mode),
            "SecretMemory": spec.task?.memory == .preferred ? "preferred" : "required",
        ]
        for key in ["Secrets", "Configs", "Reaction"] { members[key] = program[key] }
        var object = JSONObject(id: id.description, meta: meta)
        object["Spec"] = .object(members)
        object["UpdateStatus"] = updateStatus?.dockerJSON
        object["Folders"] = .array(folders.map { .object($0.folderMembers) })
        return .object(object)
    }
}

extension ShownTask {
    /// The task as a grant's folder.
    package var folderMembers: JSONObject {
        let task = task ?? StoredTask()
        let folder = task.status?.folder ?? FolderStatus()
        return [
            "ID": .string(task.id.description), "Grant": .string(task.workload.name),
            "Node": .string(nodeName), "Volume": .string(task.volume), "State": .string(folderState),
            "Holds": .string(holdingsText), "Consumers": folder.consumers.map(\.name).dockerJSON,
            "ConsumerCount": JSON(folder.count), "Error": .string(folderError.printable),
        ]
    }

    package var folderState: String {
        guard let task, !task.hasEnded else { return "failed" }
        guard task.isActive else { return "wiping" }
        guard let folder = task.status?.folder else { return "unknown" }
        return task.state != .running ? "preparing" : folder.revision == task.serviceRevision ? "ready" : "changing"
    }

    package var folderError: String { held.first { $0.stage == .failed }?.fault?.revealed ?? task?.status?.error ?? "" }

    /// `db v2, site.conf v1`.
    package var holdingsText: String {
        (task?.spec).files.compactMap { file in held[file.source].map { "\(file.name) \($0.holdingText)" } }
            .joined(separator: ", ")
    }

    package var consumersText: String {
        guard let folder = task?.status?.folder else { return "unknown" }
        let more = Int(clamping: folder.count) - folder.consumers.count
        let names = folder.consumers.map(\.name.printable) + (more > 0 ? ["\(more) more"] : [])
        return names.isEmpty ? "none" : names.joined(separator: ", ")
    }
}

extension [ShownTask] {
    /// The newest task of each position of a list's grants, unless it has ended without an error.
    package var presentFolders: [ShownTask] {
        var seen: Set<String> = []
        return filter { shown in
            guard let task = shown.task, seen.insert(task.name).inserted else { return false }
            return !task.hasEnded || task.state != .orphaned && !shown.folderError.isEmpty
        }
    }
}
