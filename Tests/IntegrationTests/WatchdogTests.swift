import Foundation
import TestSupport
import TestTraits
import Testing

/// What a daemon sends to systemd's watchdog, heard at a socket of the test's own.
@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root"))
struct WatchdogTests {
    /// Stands in for systemd's notification socket.
    private final class Listener {
        private static let periodMicroseconds: UInt32 = 400_000
        private let socket = FileHandle(
            fileDescriptor: Glibc.socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0),
            closeOnDealloc: true)

        /// Daemons that start from now on report here.
        init(for cluster: TestCluster) throws {
            let path = cluster.base.appending(path: "notify").path
            var address = sockaddr_un()
            address.sun_family = sa_family_t(AF_UNIX)
            unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: path.utf8) }
            let descriptor = socket.fileDescriptor
            let result = unsafe withUnsafeBytes(of: address) {
                unsafe bind(descriptor, $0.baseAddress!.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
            }
            try #require(result == 0)
            let ours = ["NOTIFY_SOCKET": path, "WATCHDOG_USEC": "\(Self.periodMicroseconds)"]
            cluster.variables = { [others = cluster.variables] in others($0).merging(ours) { $1 } }
        }

        /// Whether reports keep coming from now on, more of them than could have been on their way.
        func isFed() -> Bool {
            _ = takeReports()
            var count = 0
            return eventually {
                count += takeReports()
                return count >= 12
            }
        }

        /// Whether no report comes for three periods.
        func isStarved() -> Bool {
            _ = takeReports()
            usleep(3 * Self.periodMicroseconds)
            return takeReports() == 0
        }

        private func takeReports() -> Int {
            var (buffer, reports) = ([UInt8](repeating: 0, count: 256), 0)
            while true {
                let count = unsafe recv(socket.fileDescriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
                guard count >= 0 else { return reports }
                if buffer[..<count].elementsEqual("WATCHDOG=1".utf8) { reports += 1 }
            }
        }
    }

    @Test func `the watchdog is fed while the disk is frozen, also when the loop itself waits for it`() throws {
        let cluster = try TestCluster("watchdog")
        defer { cluster.tearDown() }
        try FileManager.default.createDirectory(at: cluster.folder("m1"), withIntermediateDirectories: true)
        let disk = try ScratchDisk(at: cluster.folder("m1").path)
        let watchdog = try Listener(for: cluster)
        try cluster.form(managers: ["m1"])
        let daemon = try #require(cluster.daemons["m1"]).pid
        do {
            try cluster.shell("/usr/sbin/fsfreeze --freeze \(disk.path)")
            defer { try? cluster.shell("/usr/sbin/fsfreeze --unfreeze \(disk.path)") }
            // The loop logs the reload, and the log is on that disk.
            cluster.signal("m1", SIGHUP)
            let isWaiting = try eventually {
                try run("/bin/grep", ["-q", "^State:.D", "/proc/\(daemon)/status"]).code == 0
            }
            try #require(isWaiting)
            #expect(watchdog.isFed())
        }
        try cluster.must("m1", "secret", "create", "db", "-", input: "s3")
        #expect(watchdog.isFed())
        // Before the disk is unmounted.
        cluster.stop("m1")
        withExtendedLifetime(disk) {}
    }

    @Test func `the watchdog is fed after a suspend, and not while the loop stands still`() throws {
        let cluster = try TestCluster("watchdog")
        defer { cluster.tearDown() }
        // The shared number is the seconds of suspend; the host's own stops the loop at its next look at the clock.
        let faults = try Preload(
            """
            int clock_gettime(clockid_t clock, struct timespec *time) {
                while (clock == CLOCK_BOOTTIME && host && numbers[host]) usleep(10000);
                int code = syscall(SYS_clock_gettime, clock, time);
                if (code == 0 && (clock == CLOCK_BOOTTIME || clock == CLOCK_REALTIME)) time->tv_sec += numbers[0];
                return code;
            }
            """, for: cluster)
        let watchdog = try Listener(for: cluster)
        try cluster.form(managers: ["m1"])
        #expect(watchdog.isFed())

        try faults.store(3600)
        #expect(watchdog.isFed())

        try faults.store(1, for: "m1")
        #expect(eventually { watchdog.isStarved() })
        try faults.store(0, for: "m1")
        #expect(watchdog.isFed())
    }
}
