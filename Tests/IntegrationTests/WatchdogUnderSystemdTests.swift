import Foundation
import TestSupport
import TestTraits
import Testing

/// The packaged unit's watchdog under a real systemd.
@Suite(.ownProcess, .enabled(if: isRoot, "hosts need root"))
struct WatchdogUnderSystemdTests {
    /// Files in `/run` disturb the loop's thread alone, when it reads the clock. A parent waits for `vfork` in the
    /// same state as for a disk.
    private static let faults = """
        #define _GNU_SOURCE
        #include <sys/syscall.h>
        #include <sys/wait.h>
        #include <time.h>
        #include <unistd.h>

        static void wait_for_disk(void) {
            pid_t child = vfork();
            if (child == 0) {
                while (access("/run/test-slow", F_OK) == 0) usleep(50000);
                _exit(0);
            }
            if (child > 0) waitpid(child, NULL, 0);
        }

        int clock_gettime(clockid_t clock, struct timespec *time) {
            if (clock == CLOCK_BOOTTIME && gettid() == getpid()) {
                if (access("/run/test-slow", F_OK) == 0) wait_for_disk();
                if (unlink("/run/test-hang") == 0) for (;;) pause();
            }
            int code = syscall(SYS_clock_gettime, clock, time);
            if (code == 0 && clock == CLOCK_BOOTTIME && access("/run/test-suspended", F_OK) == 0) time->tv_sec += 3600;
            return code;
        }
        """

    @Test func `only a loop that stands still gets its daemon restarted, and no task is touched`() throws {
        let folder = TemporaryFolder()
        let built = try run(
            "/usr/bin/env", ["clang", "-shared", "-fPIC", "-x", "c", "-o", folder["faults.so"], "-"],
            input: Data(Self.faults.utf8))
        try #require(built.code == 0, "\(built.all)")
        let library = try Data(contentsOf: URL(filePath: folder["faults.so"])).base64EncodedString()

        let hosts = try BootedHosts(1, withDependencies: true)
        defer { hosts.tearDown() }
        let period = Int(scaled(4))
        try hosts.must(1, "base64 -d >/usr/lib/test-faults.so", input: library)
        try hosts.must(
            1, "mkdir -p /etc/systemd/system/conclaved.service.d && cat >$_/test.conf",
            input: "[Service]\nWatchdogSec=\(period)s\nEnvironment=LD_PRELOAD=/usr/lib/test-faults.so\n")
        try hosts.must(
            1,
            """
            set -e; apt-get update -qq; apt-get install --yes -qq ./\(Packages.name(revision: 1)); conclave swarm init
            printf s3 | conclave secret create db -
            conclave service create -d --name web --secret db --process -- sleep 4242
            """)
        let reads = "[ $(conclave exec web.1 cat /run/secrets/db) = s3 ]"
        let tasks = "pgrep --exact --full 'sleep 4242' && conclave service ps --quiet web"
        let daemon = "systemctl show --property MainPID --value conclaved"
        try hosts.waitFor(1, reads)
        let (before, first) = (try hosts.must(1, tasks), try hosts.must(1, daemon))

        try hosts.must(1, "touch /run/test-hang")
        try hosts.waitFor(1, "[ $(\(daemon)) != \(first.dropLast()) ] && \(reads)")
        try hosts.waitFor(1, "journalctl --unit conclaved | grep 'Watchdog timeout'")
        #expect(try hosts.must(1, tasks) == before)

        let second = try hosts.must(1, daemon)
        try hosts.must(1, "touch /run/test-slow")
        try hosts.waitFor(1, "grep '^State:.D' /proc/\(second.dropLast())/status")
        try hosts.must(1, "sleep \(period + 2) && rm /run/test-slow")
        try hosts.waitFor(1, reads)
        #expect(try hosts.must(1, daemon) == second)

        try hosts.must(1, "touch /run/test-suspended && sleep \(period + 2)")
        #expect(try hosts.must(1, daemon) == second)
    }
}
