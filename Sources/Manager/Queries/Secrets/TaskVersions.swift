import Model
import SharedRules
import Store
import Text
import Wire

/// Builds the list of versions that a node is sent for a task. A node has no store, so the list must also say which
/// versions are templates, and carry the facts that they are filled in with. `VersionChoice` picks each version.
package struct TaskVersions {
    let store: ReplicatedStore

    /// The version that a task gets of each of its secrets and configs, each listed once.
    package func versions(for task: StoredTask) -> [SourceVersion] {
        var seen: Set<Source> = []
        var versions: [SourceVersion] = []
        task.spec.forEachReference { source, pin, _ in
            if seen.insert(source).inserted, var given = store.versionChoice.version(of: source, pin: pin, for: task) {
                if task.kind == .service, pin == 0 { given.guarded = store.valueGuards.valueGuard(of: given) }
                versions.append(given)
            }
        }
        return versions
    }

    /// A task's versions as they are sent to its node, with the data that the node needs to fill in the templates among
    /// them.
    package func assignedVersions(_ versions: [SourceVersion], of task: StoredTask) -> AssignedVersions {
        var assigned = AssignedVersions {
            $0.taskID = task.id
            $0.versions = versions
        }
        for (index, given) in versions.enumerated() { assigned.versions[index].templates = templates(among: given) }
        guard
            assigned.versions.contains(where: { !$0.templates.isEmpty })
                || task.spec?.program?.variableTemplates.isEmpty == false || store.templateUse.hasTemplates(task.spec)
        else { return assigned }
        let files = task.spec.files
        let names = ReferenceNames(files)
        for file in files {
            assigned.versions[file.source]?.named = Set(
                store.templateUse.templatesInUse(by: file).flatMap(names.indices(of:))
            ).sorted()
        }
        assigned.templateContext =
            Placeholders(task, store.services[task.serviceID], on: store.nodes[task.nodeID]).makeFacts().text
        return assigned
    }

    private func templates(among given: SourceVersion) -> [UInt64] {
        guard store.templateUse.hasTemplate(given.source) else { return [] }
        let object = store.versioned(given.source)
        return given.needed.filter { $0 != 0 && object?[version: $0]?.template != nil }
    }
}

extension ReplicatedStore {
    package var taskVersions: TaskVersions { TaskVersions(store: self) }
}
