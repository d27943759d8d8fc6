/// A process as a task's record names it. A PID may be reused, but not with the same start time in the same boot.
package struct RecordedProcess: Equatable, Sendable {
    package var pid: Int32
    /// Clock ticks after boot.
    package var startTime: UInt64

    package init(pid: Int32, startTime: UInt64) {
        self.pid = pid
        self.startTime = startTime
    }
}
