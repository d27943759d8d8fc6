import Containers
import DockerJSON
import Model
import Platform
import Text
import Wire

// MARK: - Unnamed volumes

extension ContainerTask {
    /// The row that a volume at `target` would get.
    private func row(at target: String, image: String) -> KeptVolume {
        let parent = (launch.spec.program?.mounts ?? []).place(above: target)
        let isOwn = keeping?.hasPeers == false || keeping?.places.contains { $0.name == parent } == true
        return KeptVolume {
            ($0.task, $0.target, $0.serviceID, $0.image) = (launch.name, target, launch.service, image)
            $0.parent = isOwn ? parent ?? "" : ""
        }
    }

    /// Enters the volumes that outlive the container into the ledger, from the engine's description of it.
    func noteVolumes(of container: JSON, done: @escaping () -> Void = {}) {
        guard let keeping else { return done() }
        let named = (launch.spec.program?.mounts ?? []).filter { !$0.source.isEmpty }.map(\.source)
        let created = container["Created"]?.string.flatMap { try? Moments.read(timestamp: $0) }
        let rows = (container["Mounts"]?.array ?? []).compactMap { mount -> KeptVolume? in
            guard mount["Type"]?.string == "volume", let name = mount["Name"]?.string, !named.contains(name),
                let target = mount["Destination"]?.string
            else { return nil }
            var row = row(at: PlaceName.normalised(path: target), image: Self.bare(container["Image"]?.string ?? ""))
            (row.name, row.since) = (
                name, created.map { Timestamp(rawValue: UInt64(clamping: $0)) } ?? runner.host.time.wallClock
            )
            return row
        }
        let isFirst = exchange(&unnamedVolumes, with: rows.map(\.name)) == nil
        runner.unnamed.update(
            { ledger in
                for row in rows {
                    let isKnown = ledger.rows.contains { $0.name == row.name }
                    // A successor may have its own volume by now, which must stay the latest.
                    if isKnown ? isFirst : !keeping.hasPeers || !row.parent.isEmpty { ledger.noteUse(row) }
                }
            }, done: done)
    }

    /// Finds the volumes of a container that an earlier daemon started, which may not have entered them.
    func describeVolumes(_ engine: Engine) {
        guard hasUnknownVolumes, let id = lifecycle.containerID else { return }
        engine.send(.inspectContainer(id)) { [weak self] answer in
            if case .success(let container) = answer, self?.hasUnknownVolumes == true {
                self?.noteVolumes(of: container)
            }
        }
    }

    /// Podman writes an image's ID with or without its algorithm.
    private static func bare(_ id: String) -> String { String(id.split(separator: ":").last ?? "") }

    /// Answers `Operation.findVolumes`.
    func findVolumes(at targets: [String], image: String, _ engine: Engine, done: @escaping (EngineAnswer) -> Void) {
        let earlier = runner.tasks.values.filter { $0 !== self && $0.launch.name == launch.name }
        // A task that an earlier daemon started has not been described yet.
        if let unknown = earlier.first(where: \.hasUnknownVolumes), let id = unknown.lifecycle.containerID {
            return engine.send(.inspectContainer(id)) { [self] answer in
                if case .failure(let error) = answer, !error.isMissing { return done(answer) }
                unknown.noteVolumes(of: (try? answer.get()) ?? .null)
                findVolumes(at: targets, image: image, engine, done: done)
            }
        }
        guard let keeping else { return done(.done) }
        let handsOnAll = keeping.handsOnAll && !keeping.hasPeers && earlier.allSatisfy { $0.liveProgram == nil }
        var (volumes, notices) = (JSONObject(), [String]())
        for fresh in targets.map({ row(at: $0, image: Self.bare(image)) }) {
            // Whoever has removed the place wants to start afresh.
            let isAfresh = keeping.places.contains { $0.name == fresh.parent && !$0.exists }
            if !isAfresh, let kept = runner.unnamed.ledger.inheritance(for: fresh, handsOnAll: handsOnAll) {
                volumes[fresh.target] = JSON(kept.name)
                continue
            }
            let latest = runner.unnamed.ledger.latest(of: launch.name, at: fresh.target)
            guard latest?.serviceID != fresh.serviceID, let notice = notice(of: fresh, keeping) else { continue }
            notices.append(
                notice + (latest.map { "; it starts afresh, and the removed service's is volume \($0.name)" } ?? ""))
        }
        done(.success(["Volumes": .object(volumes), "Notice": JSON(notices.joined(separator: "; "))]))
    }

    private func notice(of row: KeptVolume, _ keeping: VolumeKeeping) -> String? {
        let target = row.target.printable
        guard row.parent.isEmpty else {
            return
                "\(target) is an unnamed volume, so its data is not in \(PlaceName(row.parent.printable)), and a copy of that "
                + "lacks it; mount that at \(target) itself"
        }
        guard !keeping.hasPeers else { return nil }
        return
            "\(target) is an unnamed volume, and its data will not survive a new \(keeping.handsOnAll ? "image" : "task") or a move to another node; "
            + "to keep it, mount a named volume there"
    }

    /// The last of several replicas keeps its volumes from now on, so they are entered again.
    func notePeers(_ hasPeers: Bool) {
        if keeping?.hasPeers == true, !hasPeers { unnamedVolumes = nil }
        keeping?.hasPeers = hasPeers
    }

    var hasUnknownVolumes: Bool { keeping != nil && unnamedVolumes == nil && lifecycle.containerID != nil }

    /// Removes the container, and those of its unnamed volumes that the ledger does not keep.
    func removeContainer(_ id: String, _ engine: Engine, done: @escaping (EngineAnswer) -> Void) {
        guard keeping != nil, unnamedVolumes != [] else { return engine.send(.removeContainer(id), done: done) }
        engine.send(.inspectContainer(id)) { [self] answer in
            guard case .success(let container) = answer else { return done(answer) }
            noteVolumes(of: container) { [self] in
                let all = unnamedVolumes ?? []
                let kept = all.filter { name in runner.unnamed.ledger.rows.contains { $0.name == name } }
                engine.send(.removeContainer(id, keepsVolumes: !kept.isEmpty)) { [self] answer in
                    if case .success = answer, !kept.isEmpty { releaseVolumes(kept, of: all, engine) }
                    done(answer)
                }
            }
        }
    }

    private func releaseVolumes(_ kept: [String], of all: [String], _ engine: Engine) {
        let others = runner.tasks.values.filter { $0 !== self }.flatMap { $0.unnamedVolumes ?? [] }
        runner.unnamed.update { $0.noteEnd(of: kept.filter { !others.contains($0) }, at: runner.host.time.wallClock) }
        for name in all where !kept.contains(name) { engine.send(.removeVolume(name)) { _ in } }
    }
}
