import Containers
import DockerJSON
import Model
import Platform
import Text
import Wire

/// Keeps the node's `VolumeLedger` in the state directory, and removes the volumes that it no longer keeps.
final class UnnamedVolumes {
    private(set) var ledger: VolumeLedger
    private var isSweeping = false
    private let host: any Host
    private let file: StateFile

    /// A volume with more folders than this is not searched for a file, and counts as having one.
    private static let maxFolders = 256

    init(host: any Host, stateDirectory: String) {
        self.host = host
        file = StateFile("\(stateDirectory)/unnamed-volumes", on: host)
        ledger = VolumeLedger(file.read(NodePlaces.self)?.kept ?? [])
    }

    /// - Parameter done: called when the change is on disk, or the disk has refused it. Each sweep tries again.
    func update(_ change: (inout VolumeLedger) -> Void, done: @escaping () -> Void = {}) {
        change(&ledger)
        file.save(NodePlaces { $0.kept = ledger.rows }, done: done)
    }

    /// Forgets the volumes that somebody has removed, and removes those whose time is over.
    ///
    /// - Parameter inUse: the volumes of the containers that exist; `nil`: they are not all known.
    func sweep(_ engine: Engine, inUse: @escaping () -> Set<String>?) {
        guard !isSweeping, !ledger.rows.isEmpty || file.isBehind else { return }
        isSweeping = true
        let (known, files) = (ledger.rows, host.files)
        engine.send(.listVolumes) { [self] answer in
            guard case .success(let list) = answer else { return isSweeping = false }
            let folders = EnginePlaces(volumes: list, containers: .null).folders
            let unused = known.filter { $0.until != .zero }.map(\.name)
            host.work.diskJob {
                Set(unused.filter { folders[$0].map { Self.isEmpty($0, files) } == true })
            } done: { [self] empty in
                isSweeping = false
                let listed = Set((list["Volumes"]?.array ?? []).compactMap { $0["Name"]?.string })
                let (now, used) = (host.time.wallClock, inUse())
                update { ledger in
                    for row in known where !listed.contains(row.name) && ledger.rows.contains(row) {
                        ledger.forget(row.name)
                    }
                    // A daemon may have died between a container's removal and the note of it.
                    let lost = ledger.rows.filter { $0.until == .zero && used?.contains($0.name) == false }
                    ledger.noteEnd(of: lost.map(\.name), at: now)
                }
                // A task that is being prepared may be about to get one of them.
                guard used != nil else { return }
                for name in ledger.surplus(empty: empty, at: now)
                where known.contains(where: { $0.name == name && ledger.rows.contains($0) }) {
                    engine.send(.removeVolume(name)) { [self] in if case .success = $0 { update { $0.forget(name) } } }
                }
            }
        }
    }

    /// `false` in case of any doubt.
    private static func isEmpty(_ folder: String, _ files: any Files) -> Bool {
        var (ahead, left) = ([folder], maxFolders)
        while let path = ahead.popLast() {
            left -= 1
            guard left > 0, (try? files.status(path))?.kind == .directory, let names = try? files.list(path) else {
                return false
            }
            ahead += names.prefix(maxFolders).map { "\(path)/\($0)" }
        }
        return true
    }
}

extension EnginePlaces {
    /// Reads an engine's lists of volumes and of running containers.
    init(volumes: JSON, containers: JSON) {
        self.init()
        for row in volumes["Volumes"]?.array ?? [] {
            if let name = row["Name"]?.string { folders[name] = row["Mountpoint"]?.string ?? "" }
        }
        for container in (containers.array ?? []).map(SurveyedContainer.init(dockerJSON:)) where !container.isOurs {
            let name = container.name.prefix(bytes: 64)
            for place in container.writable { writers[place] = min(writers[place] ?? name, name) }
        }
    }
}
