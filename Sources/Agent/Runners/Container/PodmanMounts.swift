import DockerJSON
import Model
import Platform

/// Makes up for the parts of Docker's API that Podman silently ignores in a container's mounts.
///
/// Podman ignores a volume's driver, options, labels and `NoCopy`, so data meant for NFS or for memory would go to the
/// node's disk. It also creates the missing source of a bind mount.
struct PodmanMounts {
    let mounts: [Mount]

    /// `mount` as an element of `HostConfig.Binds`, where Podman heeds `nocopy`; `nil`: it needs no such element.
    static func bind(_ mount: Mount) -> String? {
        guard mount.type == .volume, mount.noCopy else { return nil }
        return "\(mount.source):\(mount.target):nocopy" + (mount.readOnly ? ",ro" : "")
    }

    /// Checks the sources and creates the named volumes; an existing volume is left unchanged, as with Docker.
    func provide(by engine: Engine, on host: any Host, done: @escaping Engine.Answer<Void>) {
        let files = host.files
        // A source may be on a file system that is slow to answer.
        host.work.job {
            mounts.lazy.compactMap { Self.refusal(of: $0, files) }.first
        } done: { refusal in
            if let refusal { return done(.failure(.refused(status: 400, refusal))) }
            Self.createVolumes(mounts.filter { $0.type == .volume && !$0.source.isEmpty }[...], engine, done: done)
        }
    }

    private static func refusal(of mount: Mount, _ files: any Files) -> String? {
        if mount.type == .bind, (try? files.status(mount.source)) == nil {
            return "bind source path does not exist: \(mount.source)"
        }
        guard mount.type == .volume else { return nil }
        if mount.source.isEmpty, mount.noCopy || mount.hasDriver {
            return "Podman ignores the driver and options of an anonymous volume; name the volume at \(mount.target)"
        }
        guard mount.noCopy, mount.target.utf8.contains(UInt8(ascii: ":")) else { return nil }
        return "Podman does not support nocopy for a target with a colon: \(mount.target)"
    }

    private static func createVolumes(_ rest: ArraySlice<Mount>, _ engine: Engine, done: @escaping Engine.Answer<Void>)
    {
        guard let mount = rest.first else { return done(.success(())) }
        engine.createVolume(mount.engineVolumeJSON) { result in
            guard case .failure(let error) = result else { return createVolumes(rest.dropFirst(), engine, done: done) }
            done(.failure(error.prefixed("the volume \(mount.source) can't be created")))
        }
    }
}
