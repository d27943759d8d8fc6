import Containers
import DockerJSON
import Model
import Platform

/// Makes up for the parts of Docker's API that Podman silently ignores in a container's mounts.
///
/// Podman ignores a volume's driver, options, labels and `NoCopy`, so data meant for NFS or for memory would go to the
/// node's disk. It also creates the missing source of a bind mount.
enum PodmanMounts {
    /// `mount` as an element of `HostConfig.Binds`, where Podman heeds `nocopy`; `nil`: it needs no such element.
    static func bind(_ mount: Mount) -> String? {
        guard mount.type == .volume, mount.noCopy else { return nil }
        return "\(mount.source):\(mount.target):nocopy" + (mount.readOnly ? ",ro" : "")
    }

    /// Refuses a missing source, and options that creating the named volumes beforehand does not make up for.
    static func check(_ mounts: [Mount], on host: any Host, done: @escaping (EngineAnswer) -> Void) {
        guard !mounts.isEmpty else { return done(.done) }
        let files = host.files
        // A source may be on a file system that is slow to answer.
        host.work.diskJob {
            mounts.lazy.compactMap { Self.refusal(of: $0, files) }.first
        } done: { refusal in
            done(refusal.map { .failure(.refused(status: 400, $0)) } ?? .done)
        }
    }

    private static func refusal(of mount: Mount, _ files: any Files) -> String? {
        if mount.type == .bind, (try? files.status(mount.source)) == nil {
            return Fault.missingSource(mount.source).text
        }
        guard mount.type == .volume else { return nil }
        if mount.source.isEmpty, mount.noCopy || mount.hasDriver {
            return "Podman ignores the driver and options of an anonymous volume; name the volume at \(mount.target)"
        }
        guard mount.noCopy, mount.target.utf8.contains(UInt8(ascii: ":")) else { return nil }
        return "Podman does not support nocopy for a target with a colon: \(mount.target)"
    }
}
