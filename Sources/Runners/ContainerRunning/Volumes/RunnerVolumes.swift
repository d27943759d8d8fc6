import Containers
import DockerJSON
import Model
import Platform
import Text
import UnnamedVolumes
import Wire

/// The volumes of a runner's engine, as its `VolumeKeeper` sees them.
final class RunnerVolumes: VolumeEngine {
    weak var runner: ContainerRunner?
    /// The number of containers that exist only to show an image's files.
    private(set) var probes = 0

    /// Podman writes an image's ID with or without its algorithm.
    static func bare(_ id: String) -> String { String(id.split(separator: ":").last ?? "") }

    private func send(_ request: EngineRequest, done: @escaping (EngineAnswer) -> Void) {
        guard let engine = runner?.engine else { return done(.failure(.unreachable(runner?.unavailable ?? ""))) }
        engine.send(request, done: done)
    }

    func listVolumes(done: @escaping (Result<EngineVolumes, EngineError>) -> Void) {
        send(.listVolumes) { [self] answer in
            switch answer {
            case .failure(let error): done(.failure(error))
            case .success(let list): findDisk { done(.success(EngineVolumes(dockerJSON: list, disk: $0))) }
            }
        }
    }

    /// Finds the identity of the engine's own folder, which is another one if its disk is not mounted; 0: not known.
    func findDisk(done: @escaping (UInt64) -> Void) {
        guard let host = runner?.host, let engine = runner?.engine else { return done(0) }
        engine.readInfo { info in
            // Its folder of volumes may be a disk of its own, and Podman makes that only for its first volume.
            let folders = ((try? info.get())?.folders ?? []).prefix(2).reversed()
            let files = host.files
            host.work.diskJob({ folders.map { files.examinePlace($0).identity }.first { $0 != 0 } ?? 0 }, done: done)
        }
    }

    func describeContainer(of task: TaskID, done: @escaping (Result<ContainerMounts?, EngineError>) -> Void) {
        guard let id = runner?.tasks[task]?.lifecycle.containerID else { return done(.success(nil)) }
        send(.inspectContainer(id)) { answer in
            if case .failure(let error) = answer, error.isMissing { return done(.success(nil)) }
            done(answer.map(ContainerMounts.init(dockerJSON:)))
        }
    }

    func programRuns(_ task: TaskID) -> Bool { runner?.programRuns(task) == true }

    func createVolume(_ mount: Mount, done: @escaping (EngineError?) -> Void) {
        send(.createVolume(mount)) { answer in
            if case .failure(let error) = answer { done(error) } else { done(nil) }
        }
    }

    func removeVolume(_ name: String, done: @escaping (Bool) -> Void) {
        send(.removeVolume(name)) { done((try? $0.get()) != nil) }
    }

    func examineVolume(_ volume: KeptVolume, done: @escaping (VolumeContent?) -> Void) {
        send(.inspectVolume(volume.name)) { [self] answer in
            // Another driver's folder, or one with options, shows the files only while a container has it.
            guard let found = try? answer.get(), let host = runner?.host, found["Driver"]?.string == "local",
                found["Options"]?["device"] == nil, let folder = found["Mountpoint"]?.string
            else { return done(nil) }
            let reader = FileDigester(ignoringEmpty: volume.mountPoints)
            let shape = volume.imageFiles?.shape ?? 0
            host.work.diskJob({ reader.digest(folder) { $0 == shape } }, done: done)
        }
    }

    // MARK: - An image's files

    /// An engine shows an image's files only by copying them into a container's volume. So this creates a container with
    /// a volume of its own, reads that, and removes both. The container is never started.
    func readFiles(ofImage image: String, at target: String, done: @escaping (FileDigest?) -> Void) {
        guard let runner else { return done(nil) }
        let name = "conclave-probe-\(String(runner.host.time.random(), radix: 16))"
        let body: JSON = [
            "Image": JSON(image), "Entrypoint": [JSON("/\(name)")], "Volumes": .object([target: .object(JSONObject())]),
            "Labels": .object([EngineLabel.node: JSON(runner.options.stateDirectory), EngineLabel.probe: ""]),
            "HostConfig": ["NetworkMode": "none"],
        ]
        probes += 1
        send(.createContainer(name: name, body: body)) { [self] answer in
            let finish = { [self] (files: FileDigest?) in
                send(.removeContainer(name)) { [self] _ in
                    probes -= 1
                    done(files)
                }
            }
            guard case .success(let id) = answer.createdID else { return finish(nil) }
            fillVolumes(of: id) { [self] in readVolume(of: id, at: target, done: finish) }
        }
    }

    /// Podman copies the files only when it prepares a start. That then fails, since the probe has no program.
    private func fillVolumes(of container: String, done: @escaping () -> Void) {
        guard runner?.engine?.isPodman == true else { return done() }
        send(.initPodmanContainer(container)) { _ in done() }
    }

    private func readVolume(of container: String, at target: String, done: @escaping (FileDigest?) -> Void) {
        send(.inspectContainer(container)) { [self] answer in
            let mount = (try? answer.get())?["Mounts"]?.array?.first { $0.mountTarget == target }
            guard let folder = mount?["Source"]?.string, let host = runner?.host else { return done(nil) }
            host.work.diskJob({ FileDigester().digest(folder) { _ in true }?.files }, done: done)
        }
    }
}

extension JSON {
    /// For a row of a container's `Mounts`.
    fileprivate var mountTarget: String { PlaceName.normalised(path: self["Destination"]?.string ?? "") }
}

extension ContainerMounts {
    init(dockerJSON container: JSON) {
        self.init()
        image = RunnerVolumes.bare(container["Image"]?.string ?? "")
        let moment = container["Created"]?.string.flatMap { try? Moments.read(timestamp: $0) }
        created = Timestamp(rawValue: UInt64(clamping: moment ?? 0))
        for mount in container["Mounts"]?.array ?? [] {
            targets.append(mount.mountTarget)
            if mount["Type"]?.string == "volume" { volumes[mount.mountTarget] = mount["Name"]?.string }
        }
    }
}

extension EngineVolumes {
    init(dockerJSON list: JSON, disk: UInt64) {
        self.init()
        self.disk = disk
        for row in list["Volumes"]?.array ?? [] {
            guard let name = row["Name"]?.string else { continue }
            var own = StringMap()
            for key in row["Labels"]?.object?.keys ?? [] { own[key] = row["Labels"]?[key]?.string }
            labels[name] = own
        }
    }
}

extension EnginePlaces {
    /// Reads an engine's lists of volumes and of running containers.
    init(volumes: JSON, containers: JSON) {
        self.init()
        for row in volumes["Volumes"]?.array ?? [] {
            if let name = row["Name"]?.string { folders[name] = row["Mountpoint"]?.string ?? "" }
        }
        let strangers = (containers.array ?? []).map(SurveyedContainer.init(dockerJSON:)).filter { !$0.isOurs }
        // The last one counts: a task of Swarm before any other container, and the first name among equals.
        for container in strangers.sorted(by: {
            ($0.serviceID.isEmpty ? 1 : 0, $0.name) > ($1.serviceID.isEmpty ? 1 : 0, $1.name)
        }) {
            for place in container.writable { writers[place] = container.name.prefix(bytes: 64) }
            if !container.serviceID.isEmpty { placesOfSwarm.formUnion(container.writable) }
        }
    }
}
