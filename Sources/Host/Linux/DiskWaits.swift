import CLinux
import Synchronization

/// Tells another thread whether a loop is waiting for a disk. Made on the loop's thread.
final class DiskWaits: Sendable {
    /// The child whose start the loop is waiting for; 0: none.
    let startingChild = Atomic<Int32>(0)
    private let thread = cl_thread_id()

    /// Whether the loop's thread, or the child that it waits for, is in uninterruptible sleep: state D.
    var isLoopWaiting: Bool {
        let child = startingChild.load(ordering: .relaxed)
        let folders = ["/proc/self/task/\(thread)"] + (child == 0 ? [] : ["/proc/\(child)"])
        return folders.contains { Loop.statusFields(in: $0).first == "D" }
    }
}
