import HostAccess
import Model
import Platform

extension TaskLaunch {
    /// The reason why a container with this `uid_map` can't read one of its files: Podman's `userns = "auto"` gives each
    /// container a map that is not known when the files are written.
    func wrongOwnerReason(userMap: String) -> String? {
        let ranges = userMap.split(separator: "\n").map { $0.split(separator: " ").compactMap { UInt32($0) } }
        // A map with a single ID belongs to a sandbox that the program has made for itself.
        guard let root = ranges.first(where: { $0.count == 3 && $0[0] == 0 && $0[2] > 1 }), root[1] != uid,
            userMap != SmallFile.text("/proc/self/uid_map"), let program = spec.program
        else { return nil }
        let targets = program.secrets.compactMap(\.target) + program.configs.compactMap(\.target)
        guard let target = targets.first(where: { $0.mode != 0 && $0.mode & 0o004 == 0 }) else { return nil }
        return "the container engine maps this container's user 0 to \(root[1]), so the owner of \(target.name) can't "
            + "read it; give the file the mode 0444, or turn off the engine's user namespaces"
    }
}
