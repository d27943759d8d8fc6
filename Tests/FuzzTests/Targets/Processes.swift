import Bytes

@testable import ContainerRunning
@testable import HostAccess
@testable import Supervision

extension FuzzTarget {
    /// The kernel's texts about a task's process, in which the task chooses its name and may choose its groups' names.
    static let processes = FuzzTarget(
        name: "processes", variants: 5,
        seeds: {
            [
                "4:cpu,cpuacct:/docker/2d64\n1:name=systemd:/a:b\n0::/system.slice/a.scope\n",
                "Name:\tsh\nState:\tS (sleeping)\nSigBlk:\t0000000000010000\nSigIgn:\t04\nSigCgt:\t0000000000010002\n",
                "6,1,2,-;oom-kill:cpuset=a,task_memcg=/libpod-2d64,task=dd", "Docker unix:///run/a.sock\n",
                "6.1.0-18-amd64\n",
            ].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let text = unsafe String(decoding: input, as: UTF8.self)
            _ = SignalReceiver.Status(parsing: text)
            _ = Kernel.isAtLeast([5, 12], release: text)
            _ = KernelLog.isMemoryKill(Array(text.utf8)[...], in: "2d64")
            _ = RememberedEngine(parsing: text)
            try Broken.unless(!CgroupMembership(parsing: text).unifiedPath.contains(".."), "a group is above the root")
            let mounts = MountTable(
                parsing: "1 0 0:1 / /g/1 rw - cgroup c rw,cpu,cpuacct,name=systemd\n2 0 0:2 / /g/2 rw - cgroup2 c rw\n")
            let files = try? CgroupMembership(parsing: text).filesToJoin(
                from: CgroupMembership(parsing: ""), in: mounts)
            for parts in (files ?? []).map({ $0.utf8.split(separator: UInt8(ascii: "/")).map(Array.init) }) {
                try Broken.unless(
                    parts.first == Array("g".utf8) && parts.last == Array("cgroup.procs".utf8)
                        && !parts.contains(Array("..".utf8)), "a file is outside the control groups")
            }
        })
}
