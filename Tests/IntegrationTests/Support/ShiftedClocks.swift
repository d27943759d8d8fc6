import Foundation

/// The wall clocks of a cluster's hosts, which a test sets while the daemons run. Monotonic clocks are not changed.
///
/// Two numbers are added to the time: one that all hosts share, so that they jump at the same moment, and the host's
/// own error.
final class ShiftedClocks {
    static let day: Int64 = 86_400

    private let shifts: Preload
    private var shared: Int64 = 0

    /// Daemons that start from now on have these clocks.
    init(_ cluster: TestCluster) throws {
        shifts = try Preload(
            """
            int clock_gettime(clockid_t clock, struct timespec *time) {
                int code = syscall(SYS_clock_gettime, clock, time);
                if (code == 0 && clock == CLOCK_REALTIME) time->tv_sec += numbers[0] + numbers[host];
                return code;
            }
            """, for: cluster)
    }

    /// The time on a host whose clock is right.
    var now: Date { Date() + Double(shared) }

    /// Lets time pass on all hosts at once.
    func advance(seconds: Int64) throws {
        shared += seconds
        try shifts.store(shared)
    }

    func advance(days: Int64) throws { try advance(seconds: days * Self.day) }

    /// Sets one host's clock ahead of the others; 0 puts it right.
    func skew(_ node: String, days: Int64) throws { try shifts.store(days * Self.day, for: node) }
}
