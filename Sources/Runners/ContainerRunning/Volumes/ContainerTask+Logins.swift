import Containers
import DockerJSON
import Model
import Platform
import Supervision
import Text

extension ContainerTask {
    /// Searches the folders of the container's volumes and bind mounts from the host, which works also after its end.
    func searchLogins(_ look: LoginLook, done: @escaping (LoginFindings?) -> Void) {
        if let writableMounts {
            // A container's root reads all of its files, whichever IDs the host gives them.
            let reader = user?.uid == launch.uid ? nil : user
            return SavedLoginSearch(look, in: writableMounts, as: reader).run(on: runner.host.work, done: done)
        }
        guard let engine = runner.engine, let id = lifecycle.containerID else {
            return runner.host.time.atEndOfTurn { done(nil) }
        }
        engine.send(.inspectContainer(id)) { [weak self] answer in
            guard let self, case .success(let container) = answer else { return done(nil) }
            writableMounts = (container["Mounts"]?.array ?? []).compactMap { mount in
                guard mount["RW"]?.bool == true, mount["Type"]?.string != "tmpfs", let source = mount["Source"]?.string,
                    let target = mount["Destination"]?.string, source.hasPrefix("/")
                else { return nil }
                return (source, target)
            }
            searchLogins(look, done: done)
        }
    }
}
