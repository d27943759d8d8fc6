import DaemonTools
import Glibc
import Model
import Platform

/// What a daemon holds at one moment, and the processor time that it has used until then.
struct Footprint {
    /// The deepest that the loop's stack has ever been, and at least the kernel's first 132 KiB: `VmStk`.
    let stackKiB: Int
    /// Anonymous memory, resident or swapped out: `RssAnon` and `VmSwap`.
    let heapKiB: Int
    let descriptors: Int
    let mounts: Int
    let nanoseconds: UInt64

    /// - Throws: if the daemon has ended.
    init(of node: Cluster.Node) throws(Failure) {
        let pid = node.process?.pid ?? 0
        let status = smallFile("/proc/\(pid)/status").split(separator: "\n").map {
            $0.split(whereSeparator: \.isWhitespace)
        }
        func size(_ name: Substring) -> Int? { status.first { $0.first == name }.flatMap { Int($0[1]) } }
        guard let stack = size("VmStk:"), let resident = size("RssAnon:"),
            let folder = unsafe opendir("/proc/\(pid)/fd")
        else { throw Failure(.unavailable, "\(node.name) has ended", why: String(smallFile(node.log).suffix(2000))) }
        defer { unsafe closedir(folder) }
        var entries = 0
        while unsafe readdir(folder) != nil { entries += 1 }
        stackKiB = stack
        heapKiB = resident + (size("VmSwap:") ?? 0)
        descriptors = entries - [".", ".."].count
        mounts = smallFile("/proc/\(pid)/mountinfo").split(separator: "\n").count
        nanoseconds = Clock.processor(of: pid)
    }
}
