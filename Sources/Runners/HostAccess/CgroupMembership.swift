/// The control groups of a process, as `/proc/PID/cgroup` lists them: one for each hierarchy of either version.
package struct CgroupMembership {
    private struct Group: Equatable {
        /// Empty for version 2.
        var controllers: [String]
        var path: String
    }

    private let groups: [Group]

    /// Parses lines such as `4:cpu,cpuacct:/docker/2d64` and `0::/system.slice`, and skips malformed ones.
    package init(parsing text: String) {
        groups = text.utf8.split(separator: UInt8(ascii: "\n")).compactMap { line in
            let parts = line.split(separator: UInt8(ascii: ":"), maxSplits: 2, omittingEmptySubsequences: false)
                .map { String(decoding: $0, as: UTF8.self) }
            guard parts.count == 3 else { return nil }
            return Group(controllers: parts[1].split(separator: ",").map(String.init), path: parts[2])
        }
    }

    /// The components of the group's path in the hierarchy of version 2; empty: it is outside this cgroup namespace.
    package var unifiedPath: [String] {
        let path = groups.first { $0.controllers.isEmpty }?.path ?? ""
        let parts = path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        return parts.contains("..") ? [] : parts
    }

    /// The files to which a child of this process writes to be in all the groups of process `pid`.
    package static func filesToJoin(_ pid: Int32) throws(RunnerError) -> [String] {
        guard let theirs = SmallFile.text("/proc/\(pid)/cgroup") else { throw .gone }
        return try CgroupMembership(parsing: theirs).filesToJoin(
            from: CgroupMembership(parsing: SmallFile.text("/proc/self/cgroup") ?? ""),
            in: MountTable.current() ?? MountTable(parsing: ""))
    }

    /// The `cgroup.procs` of each group that `own` is not in.
    ///
    /// - Throws: if a group is in none of the mounts: a program outside it would escape its limits.
    package func filesToJoin(from own: CgroupMembership, in table: MountTable) throws(RunnerError) -> [String] {
        try groups.filter { !own.groups.contains($0) }.map { group throws(RunnerError) in
            for mount in table.mounts where mount.type == (group.controllers.isEmpty ? "cgroup2" : "cgroup") {
                // A group outside this process's cgroup namespace is listed with `..`.
                guard group.controllers.allSatisfy(mount.superOptions.contains),
                    let below = MountTable.relativePath(of: group.path, below: mount.root),
                    !below.utf8.split(separator: UInt8(ascii: "/")).contains(where: { $0.elementsEqual("..".utf8) })
                else { continue }
                return "\(mount.point)/\(below)/cgroup.procs"
            }
            throw .unsupported("the container's control group is not mounted where the daemon runs")
        }
    }
}
