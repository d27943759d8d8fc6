import Model
import Platform
import Worker

// MARK: - Mounts that show a deleted folder

extension AgentDriver {
    /// A running task keeps the folder or file that it started with, even after a script has made that anew.
    ///
    /// - Parameter done: gets the targets of such mounts.
    func findStaleMounts(of id: TaskID, done: @escaping ([String]) -> Void) {
        guard let held = agent.task(id), held.status.pid != 0, runner(of: id).showsOpeners else { return done([]) }
        // A kept link leads elsewhere than its path on purpose.
        let linked = (description.places?.links ?? []).filter { $0.serviceID == held.task.serviceID }.map(\.source)
        let mounts = (held.task.spec?.program?.mounts ?? []).filter { !linked.contains($0.source) }
        let files = environment.files
        let pid = held.status.pid
        environment.work.diskJob {
            mounts.filter { Self.isStale($0, in: pid, files) }
        } done: { [weak self] stale in
            guard let self, !isShut else { return }
            // The leader should know the present folders when the deploy that has asked arrives.
            examineForTask(mounts.compactMap(\.lastingPath)) { _, _ in done(stale.map(\.target)) }
        }
    }

    private static func isStale(_ mount: Mount, in pid: UInt32, _ files: any Files) -> Bool {
        guard let path = mount.hostPath, !["/dev/", "/proc/", "/sys/"].contains(where: (path + "/").hasPrefix),
            files.isOtherFile(path, than: mount.target, of: pid)
        else { return false }
        // The system itself replaces the files in /etc.
        return !path.hasPrefix("/etc/") || !files.examinePlace(path).isFile
    }
}
