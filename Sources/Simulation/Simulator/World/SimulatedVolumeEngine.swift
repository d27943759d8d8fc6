import Containers
import Model
import Platform
import UnnamedVolumes
import Wire

/// The part of a container engine that has to do with volumes. It behaves as Docker does.
final class SimulatedVolumeEngine: VolumeEngine {
    private let process: SimulatedProcess
    private var host: SimulatedHost { process.host }
    private var world: SimulatedWorld { process.world }
    private var disk: SimulatedEngineDisk { host.files.engineDisk }

    init(_ process: SimulatedProcess) { self.process = process }

    /// Carries a request out after a while, and answers after another.
    private func serve<Answer>(_ done: @escaping (Answer) -> Void, _ work: @escaping () -> Answer) {
        world.plan(after: 100 + world.below(world.engineDelay), in: process) { [self] in
            let answer = work()
            world.plan(after: 100 + world.below(world.engineDelay), in: process) { done(answer) }
        }
    }

    // MARK: - For the runner

    func listPlaces(done: @escaping (EnginePlaces?) -> Void) {
        serve(done) { [self] in
            var places = EnginePlaces()
            for name in disk.volumes.keys { places.folders[name] = SimulatedEngineDisk.root + name }
            places.disk = disk.identity
            return places
        }
    }

    /// - Parameter attached: the names of the unnamed volumes that the container is to get, by their paths.
    func createContainer(_ launch: TaskLaunch, image: String, attached: [String: String]) {
        var container = SimulatedMounts(image: image, created: host.wallClock)
        let declared = world.volumesOfImage(image)
        for mount in launch.spec.program?.mounts ?? [] {
            if mount.type == .volume { container.volumes[mount.target] = mount.source }
            if mount.type == .bind { container.folders[mount.target] = host.files.places[mount.source] }
        }
        for target in unnamedTargets(of: launch, image: image) {
            let name = attached[target] ?? "\(launch.task)-\(container.anonymous.count)"
            if attached[target] == nil { container.anonymous.append(name) }
            container.volumes[target] = name
        }
        for (target, name) in container.volumes.sorted(by: <) {
            let volume = disk.volumes[name] ?? SimulatedFolder(on: host)
            if volume.files.isEmpty { volume.files = declared[target] ?? [:] }
            disk.volumes[name] = volume
            container.folders[target] = volume
        }
        disk.containers[launch.task] = container
    }

    func unnamedTargets(of launch: TaskLaunch, image: String) -> [String] {
        let mounted = (launch.spec.program?.mounts ?? []).map(\.target)
        return world.volumesOfImage(image).keys.filter { !mounted.contains($0) }.sorted()
    }

    func removeContainer(of task: TaskID, keepsVolumes: Bool) {
        guard let container = disk.containers.removeValue(forKey: task), !keepsVolumes else { return }
        for name in container.anonymous { _ = deleteVolume(name) }
    }

    private func deleteVolume(_ name: String) -> Bool {
        guard !disk.containers.values.contains(where: { $0.volumes.values.contains(name) }),
            let volume = disk.volumes.removeValue(forKey: name)
        else { return false }
        world.volumeDeleted?(name, volume)
        return true
    }

    // MARK: - VolumeEngine

    func listVolumes(done: @escaping (Result<EngineVolumes, EngineError>) -> Void) {
        serve(done) { [self] in
            var list = EngineVolumes()
            list.labels = disk.volumes.mapValues(\.labels)
            list.disk = disk.identity
            return .success(list)
        }
    }

    func describeContainer(of task: TaskID, done: @escaping (Result<ContainerMounts?, EngineError>) -> Void) {
        serve(done) { [self] in
            guard let container = disk.containers[task] else { return .success(nil) }
            var mounts = ContainerMounts()
            mounts.image = container.image
            mounts.created = container.created
            mounts.volumes = container.volumes
            mounts.targets = container.folders.keys.sorted()
            return .success(mounts)
        }
    }

    func programRuns(_ task: TaskID) -> Bool { host.programs[task]?.isAlive == true }

    func createVolume(_ mount: Mount, done: @escaping (EngineError?) -> Void) {
        serve(done) { [self] in
            guard disk.volumes[mount.source] == nil else { return nil }
            let volume = SimulatedFolder(on: host)
            volume.labels = mount.volumeLabels
            disk.volumes[mount.source] = volume
            return nil
        }
    }

    func removeVolume(_ name: String, done: @escaping (Bool) -> Void) { serve(done) { [self] in deleteVolume(name) } }

    func examineVolume(_ volume: KeptVolume, done: @escaping (VolumeContent?) -> Void) {
        serve(done) { [self] in
            guard let files = disk.volumes[volume.name]?.files else { return nil }
            var content = VolumeContent()
            content.files = FileDigest(simulated: files)
            content.bytes = UInt64(files.count) * 1000
            content.cost = files.count
            return content
        }
    }

    func readFiles(ofImage image: String, at target: String, done: @escaping (FileDigest?) -> Void) {
        serve(done) { [self] in FileDigest(simulated: world.volumesOfImage(image)[target] ?? [:]) }
    }
}
