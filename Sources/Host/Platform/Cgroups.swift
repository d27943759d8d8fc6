import Model

/// A task's resource limits; `nil`: no limit.
package struct TaskLimits: Hashable, Sendable {
    package var memoryBytes: UInt64?
    package var processes: UInt64?
    /// Billionths of a processor.
    package var nanoCPUs: UInt64?
    /// Whether the task's memory must not be swapped out.
    package var forbidsSwap = true
    package init(memoryBytes: UInt64? = nil, processes: UInt64? = nil, nanoCPUs: UInt64? = nil) {
        self.memoryBytes = memoryBytes
        self.processes = processes
        self.nanoCPUs = nanoCPUs
    }
    package var isEmpty: Bool { memoryBytes == nil && processes == nil && nanoCPUs == nil }
}

/// Control groups, whichever version the host has. Synchronous and short.
package protocol Cgroups: AnyObject {
    /// The host's layout: "v2", "v1", "hybrid" or "none".
    var layout: String { get }
    /// Makes the group `name` (a path component or two), below the daemon's own, with its limits.
    ///
    /// - Throws: naming the limit that this host can't enforce; nothing is left behind then.
    func makeCgroup(_ name: String, _ limits: TaskLimits) throws(SystemError) -> any Cgroup
    /// The group that an earlier daemon made; `nil`: there is none.
    func findCgroup(_ name: String) -> (any Cgroup)?
}

package protocol Cgroup: AnyObject {
    /// The directories that a process joins: one per hierarchy; may be empty.
    var directories: [String] { get }
    /// Whether the group has any process.
    func isPopulated() -> Bool
    /// Kills all members; in repeated rounds where the kernel can't do it atomically.
    func kill() throws(SystemError)
    /// How often the kernel killed a member for lack of memory.
    func memoryKills() -> UInt64
    /// The members' current usage, without a timestamp; a field is `nil` if this host does not count it.
    func usage() -> TaskUsage
    /// Removes the group, which must be empty; `EBUSY` otherwise. Succeeds if the group is already gone.
    func destroy() throws(SystemError)
}
