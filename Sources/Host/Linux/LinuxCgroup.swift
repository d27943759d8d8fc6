import CLinux
import Glibc
import Model
import Platform

/// One group: a directory in each hierarchy.
final class LinuxCgroup: Cgroup {
    private let name: String
    private let host: CgroupLayout
    private let hierarchies: [(top: String, path: String)]
    /// The maximum number of rounds of listing and killing the members, for hosts where they can fork in the meantime.
    private static let killRounds = 64

    init(_ name: String, _ host: CgroupLayout, _ hierarchies: [(top: String, path: String)]) {
        self.name = name
        self.host = host
        self.hierarchies = hierarchies
    }

    var directories: [String] { hierarchies.map(\.path) }

    /// The directory in the unified hierarchy.
    private var unified: String? { hierarchies.first { $0.top == host.unified }?.path }

    /// The directory in a version 1 hierarchy.
    private func version1Directory(_ controller: String) -> String? {
        guard let top = host.top(controller) else { return nil }
        return hierarchies.first { $0.top == top }?.path
    }

    private static func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }

    // MARK: - Limits

    func applyLimits(_ limits: TaskLimits) throws(SystemError) {
        try limitMemory(limits)
        try applyLimit(
            "the number of processes", limits.processes != nil, unified: "pids.max", separate: ("pids", "pids.max"),
            limits.processes.map(String.init) ?? "max")
        try limitProcessor(limits)
    }

    /// Writes one limit to its control file. The file may be missing if the limit is not `wanted`.
    private func applyLimit(
        _ what: String, _ wanted: Bool, unified file: String, separate old: (controller: String, file: String),
        _ value: String, _ oldValue: String? = nil
    ) throws(SystemError) {
        if let unified, Self.exists(unified + "/" + file) {
            try writeLimit(unified + "/" + file, value, what)
        } else if let directory = version1Directory(old.controller) {
            try writeLimit(directory + "/" + old.file, oldValue ?? value, what)
        } else if wanted {
            throw SystemError(
                "limit \(what) of", name, code: ENOTSUP, detail: "this host has no control group controller for it")
        }
    }

    private func writeLimit(_ path: String, _ value: String, _ what: String) throws(SystemError) {
        let code = writeControl(path, value)
        guard code == 0 else { throw SystemError("limit \(what) of", name, code: code) }
    }

    private func limitMemory(_ limits: TaskLimits) throws(SystemError) {
        let wanted = limits.memoryBytes
        if let directory = version1Directory("memory"), unified.map({ Self.exists($0 + "/memory.max") }) != true {
            try limitOldMemory(directory, limits)
        } else {
            try applyLimit(
                "memory", wanted != nil, unified: "memory.max", separate: ("memory", ""),
                wanted.map(String.init) ?? "max")
            if let unified {
                // Absent where the kernel doesn't account for swap.
                _ = writeControl(unified + "/memory.swap.max", limits.forbidsSwap ? "0" : "max")
            }
        }
    }

    /// Version 1 has one limit for memory and one for memory with swap, which is never below the first.
    private func limitOldMemory(_ directory: String, _ limits: TaskLimits) throws(SystemError) {
        let both = directory + "/memory.memsw.limit_in_bytes"
        let memory = directory + "/memory.limit_in_bytes"
        let value = limits.memoryBytes.map(String.init) ?? "-1"
        let swapless = limits.forbidsSwap && limits.memoryBytes != nil
        // The combined limit is lifted first: otherwise the kernel refuses either raising or lowering the two limits.
        _ = writeControl(both, "-1")
        try writeLimit(memory, value, "memory")
        if swapless { _ = writeControl(both, value) }
    }

    private func limitProcessor(_ limits: TaskLimits) throws(SystemError) {
        let what = "processor time"
        // A tenth of a second; ten times as long where the quota would fall below the kernel's minimum, 1 ms.
        var period: UInt64 = 100_000
        var quota: UInt64?
        if let wanted = limits.nanoCPUs {
            guard wanted >= 1_000_000 else {
                throw SystemError("limit \(what) of", name, code: EINVAL, detail: "the minimum is 0.001 CPUs")
            }
            if wanted < 10_000_000 { period = 1_000_000 }
            quota = (wanted / 1000).multipliedReportingOverflow(by: period / 1000).partialValue / 1000
        }
        if let directory = version1Directory("cpu"), unified.map({ Self.exists($0 + "/cpu.max") }) != true {
            _ = writeControl(directory + "/cpu.cfs_quota_us", "-1")
            try writeLimit(directory + "/cpu.cfs_period_us", "\(period)", what)
            try writeLimit(directory + "/cpu.cfs_quota_us", quota.map(String.init) ?? "-1", what)
        } else {
            let value = quota.map(String.init) ?? "max"
            try applyLimit(what, quota != nil, unified: "cpu.max", separate: ("cpu", ""), "\(value) \(period)")
        }
    }

    func memoryKills() -> UInt64 {
        var text = unified.map { readSmall($0 + "/memory.events") } ?? ""
        if text.isEmpty, let directory = version1Directory("memory") {
            text = readSmall(directory + "/memory.oom_control")
        }
        return Self.value("oom_kill", in: text) ?? 0
    }

    // MARK: - Usage

    func usage() -> TaskUsage {
        var usage = TaskUsage()
        usage.processorNanoseconds =
            version1Directory("cpuacct").flatMap { Self.readNumber($0 + "/cpuacct.usage") }
            ?? unified.flatMap { Self.value("usage_usec", in: readSmall($0 + "/cpu.stat")) }.map { $0 &* 1000 }
        usage.memoryBytes = usedMemory()
        usage.processes =
            unified.flatMap { Self.readNumber($0 + "/pids.current") }
            ?? version1Directory("pids").flatMap { Self.readNumber($0 + "/pids.current") }
        return usage
    }

    /// The memory in use, without the inactive file cache, which the kernel reclaims when needed.
    private func usedMemory() -> UInt64? {
        if let unified, let all = Self.readNumber(unified + "/memory.current") {
            return all - min(all, Self.value("inactive_file", in: readSmall(unified + "/memory.stat")) ?? 0)
        }
        guard let directory = version1Directory("memory"),
            let all = Self.readNumber(directory + "/memory.usage_in_bytes")
        else {
            return nil
        }
        return all - min(all, Self.value("total_inactive_file", in: readSmall(directory + "/memory.stat")) ?? 0)
    }

    private static func readNumber(_ path: String) -> UInt64? { UInt64(readSmall(path).dropLast()) }

    /// The number in the line of `name`.
    private static func value(_ name: String, in text: String) -> UInt64? {
        for line in text.split(separator: "\n") where line.hasPrefix(name + " ") {
            return UInt64(line.dropFirst(name.count + 1))
        }
        return nil
    }

    // MARK: - Members

    func isPopulated() -> Bool {
        if let unified, readSmall(unified + "/cgroup.events").contains("populated 1") { return true }
        return !members().isEmpty
    }

    /// The process IDs in any of the directories, sorted; a process that joined only some of them counts.
    private func members() -> [Int32] {
        var all: [Int32] = []
        for path in directories {
            all += readSmall(path + "/cgroup.procs").split(separator: "\n").compactMap { Int32($0) }
        }
        // 0 is a process of a namespace that we don't see.
        return Array(Set(all)).filter { $0 > 0 }.sorted()
    }

    func kill() throws(SystemError) {
        if let unified { _ = writeControl(unified + "/cgroup.kill", "1") }
        // Frozen members can't fork children that would be missed.
        let freezer = version1Directory("freezer").map { $0 + "/freezer.state" }
        if let freezer { _ = writeControl(freezer, "FROZEN") }
        killEach()
        if let freezer {
            let code = writeControl(freezer, "THAWED")
            guard code == 0 || code == ENOENT else { throw SystemError("thaw the control group", name, code: code) }
        }
    }

    private func killEach() {
        var killed: Set<Int32> = []
        for _ in 0..<Self.killRounds {
            let found = members().filter { !killed.contains($0) }
            if found.isEmpty { return }
            let handles = found.map { cl_pidfd_open($0) }
            // The ID may have been reused before its pidfd was opened; an ID that is still a member was not.
            let still = members()
            for (pid, pidfd) in zip(found, handles) where pidfd >= 0 {
                if still.contains(pid) { cl_pidfd_signal(pidfd, SIGKILL) }
                Glibc.close(pidfd)
            }
            killed.formUnion(found)
        }
    }

    // MARK: - Removal

    func destroy() throws(SystemError) {
        for (top, path) in hierarchies {
            let code = Self.removeTree(path)
            guard code == 0 else { throw SystemError("remove the control group", name, code: code) }
            var above = name.split(separator: "/").dropLast().joined(separator: "/")
            above = "\(top)/\(LinuxCgroups.parent)" + (above.isEmpty ? "" : "/" + above)
            while above.count > top.count {
                // A parent that another group still uses is removed with the last group.
                guard unsafe rmdir(above) == 0 || errno == ENOENT else { break }
                above = String(above[..<above.lastIndex(of: "/")!])
            }
        }
    }

    /// Removes a group whose creation failed.
    func abandon() { try? destroy() }

    /// Removes a group and the subgroups that its members made; returns 0 or an errno.
    private static func removeTree(_ path: String) -> Int32 {
        if unsafe rmdir(path) == 0 || errno == ENOENT { return 0 }
        let code = errno
        guard let names = try? LinuxFiles().list(path) else { return code }
        var found = false
        for name in names {
            var status = stat()
            let inner = path + "/" + name
            guard unsafe lstat(inner, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else { continue }
            found = true
            let code = removeTree(inner)
            if code != 0 { return code }
        }
        guard found, unsafe rmdir(path) == 0 else { return code }
        return 0
    }
}
