import Model
import Store

// Sorts the host paths that a stack may want to mount. A few harmless files are free for all, the system's own folders
// need the allowance `--root`, and any other path needs `--bind`.

extension ReplicatedStore {
    /// Whether every stack may mount a path.
    func isFree(_ path: BindPath) -> Bool { !earlier.lacksFreePaths && path.isReadOnly && path.isPublic }

    /// Whether mounting a path needs `--root`. Below level 12 no path is free: `/etc/localtime:ro` then needs `--bind`,
    /// and the other public files `--root`.
    package func needsRoot(_ path: BindPath) -> Bool {
        path.isOfSystem && !isFree(path) && path.text != "/etc/localtime:ro"
    }
}
