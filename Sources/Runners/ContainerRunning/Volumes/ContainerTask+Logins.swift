import Containers
import DockerJSON
import Model
import Platform
import Supervision
import Text

/// A volume or a bind mount that a container can write to.
struct WritableMount {
    /// The path on the host. That of a plugin's volume is empty while it is not mounted.
    let source: String
    let target: String
    /// `nil`: it is a bind mount.
    let volume: String?
    let isOfPlugin: Bool

    /// `nil`: the mount is read-only, or keeps nothing.
    init?(dockerJSON mount: JSON) {
        guard mount["RW"]?.bool == true, mount["Type"]?.string != "tmpfs", let target = mount["Destination"]?.string
        else { return nil }
        self.target = target
        source = mount["Source"]?.string ?? ""
        volume = mount["Name"]?.string
        isOfPlugin = !["", "local"].contains(mount["Driver"]?.string ?? "")
    }
}

extension ContainerTask {
    /// Searches the folders of the container's volumes and bind mounts from the host, which works also after its end.
    func searchLogins(_ look: LoginLook, done: @escaping (LoginFindings?) -> Void) {
        if let writableMounts {
            let mounts = writableMounts.map { mount in
                let isRemote =
                    mount.isOfPlugin || mount.volume.map { runner.volumes?.remote.contains($0) == true } == true
                return SavedLoginSearch.Mount(
                    source: mount.source, target: mount.target, mayBeUnmounted: isRemote && liveProgram == nil)
            }
            // A container's root reads all of its files, whichever IDs the host gives them.
            let reader = user?.uid == launch.uid ? nil : user
            return SavedLoginSearch(look, in: mounts, as: reader).run(on: runner.host, done: done)
        }
        guard let engine = runner.engine, let id = lifecycle.containerID else {
            return runner.host.time.atEndOfTurn { done(nil) }
        }
        engine.send(.inspectContainer(id)) { [weak self] answer in
            guard let self, case .success(let container) = answer else { return done(nil) }
            writableMounts = (container["Mounts"]?.array ?? []).compactMap(WritableMount.init(dockerJSON:))
            searchLogins(look, done: done)
        }
    }
}
