import DockerJSON
import Meanings
import Model
import Text

/// Finds the consumers of one daemon's folders in the answers of Docker and Podman.
package struct ContainerReader {
    private let parent: String
    private let known: [GrantPosition]

    /// - Parameter known: the folders that the node has or wants. A restarted engine names only their volumes.
    package init(runDirectory: String, known: [GrantPosition]) {
        parent = Self.plainPath(GrantedFolder.parent(in: runDirectory)) + "/"
        self.known = known
    }

    /// The containers of a list that are worth an inspection.
    package func candidates(in list: JSON) -> [(id: String, isRunning: Bool)] {
        (list.array ?? []).compactMap { row in
            let mounts = row["Mounts"]?.array ?? []
            let isRunning = ["running", "paused"].contains(row["State"]?.string)
            let hasVolume = mounts.contains { Self.volume(of: $0) != nil }
            let counts =
                isRunning
                ? hasVolume || mounts.contains { position(of: $0) != nil }
                : hasVolume && row["Labels"]?[Self.taskLabel] == nil
            return counts ? row["Id"]?.string.map { ($0, isRunning) } : nil
        }
    }

    package func state(of id: String, inspected answer: JSON) -> ConsumerState {
        let state = ContainerState(dockerJSON: answer)
        let mounts = answer["Mounts"]?.array ?? []
        let name = String((answer["Name"]?.string ?? id).drop { $0 == "/" }.prefix(100)).asReason
        var seen = ConsumerState(.container(id), name: "container \(name)")
        seen.container = state
        seen.pid = state.isRunning || state.status == "paused" ? max(0, state.pid) : 0
        for mount in mounts {
            guard let position = position(of: mount), let target = mount["Destination"]?.string else { continue }
            seen.folders[position, default: []].append(target)
        }
        seen.crash = state.ranOutOfMemory ? "ran out of memory" : ContainerEvent.crash(state.exitCode, mayBeStop: true)
        seen.isPassing = state.isPassing
        seen.isJob = answer["Config"]?["Labels"]?["com.docker.compose.oneoff"]?.string?.lowercased() == "true"
        seen.restarts = answer["RestartCount"]?.integer ?? 0
        seen.usesInit = answer["HostConfig"]?["Init"]?.bool == true
        if let check = answer["Config"]?["Healthcheck"].flatMap({ HealthCheck(dockerJSON: $0) }), check.isOn {
            let status = answer["State"]?["Health"]?["Status"]?.string
            seen.check = check
            seen.health = status == "healthy" ? .sound : status == "unhealthy" ? .unhealthy : .starting
        }
        if let task = answer["Config"]?["Labels"]?[Self.taskLabel]?.string {
            seen.isOrchestrated = true
            seen.lineage = task.split(separator: ".").dropLast().joined(separator: ".")
        }
        let policy = answer["HostConfig"]?["RestartPolicy"]?["Name"]?.string ?? ""
        if !state.isRunning, !seen.isOrchestrated, !["", "no"].contains(policy) {
            seen.awaited = refusedFolder(state.error, volumes: mounts.compactMap(Self.volume).sorted())
        }
        return seen
    }

    /// `SERVICE.SLOT.ID`.
    private static let taskLabel = "com.docker.swarm.task.name"

    /// The error names the grant alone. If the wrong one of several volumes is taken, the start claims the right one.
    private func refusedFolder(_ error: String, volumes: [String]) -> GrantPosition? {
        guard let mark = error.firstRange(of: GrantedFolder.refusalPrefix) else { return nil }
        let grant = String(error[mark.upperBound...].prefix { $0 != ":" })
        let positions = volumes.map { GrantPosition(grant: grant, volume: $0) }.filter(\.isValid)
        return positions.first(where: known.contains) ?? positions.first { $0.volume == grant } ?? positions.first
    }

    private func position(of mount: JSON) -> GrantPosition? {
        let source = Self.plainPath(mount["Source"]?.string ?? "")
        if source.hasPrefix(parent) { return GrantedFolder.position(named: String(source.dropFirst(parent.count))) }
        return Self.volume(of: mount).flatMap { volume in known.first { $0.volume == volume } }
    }

    private static func volume(of mount: JSON) -> String? {
        mount["Driver"]?.string == GrantedFolder.driver ? mount["Name"]?.string : nil
    }

    /// Without spare slashes, and with `/run` for `/var/run`.
    private static func plainPath(_ path: String) -> String {
        let parts = path.split(separator: "/")
        return "/" + parts.dropFirst(parts.starts(with: ["var", "run"]) ? 1 : 0).joined(separator: "/")
    }
}
