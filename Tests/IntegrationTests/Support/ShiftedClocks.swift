import Foundation
import Testing

/// The wall clocks of a cluster's hosts, which a test sets while the daemons run. Monotonic clocks are not changed.
///
/// A preloaded library adds two numbers from a mapped file to the time: one that all hosts share, so that they jump at
/// the same moment, and the host's own error.
final class ShiftedClocks {
    static let day: Int64 = 86_400

    private let file: FileHandle
    private var hosts: [String] = []
    private var shared: Int64 = 0

    private static let source = """
        #define _GNU_SOURCE
        #include <fcntl.h>
        #include <stdint.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        static const volatile int64_t *shifts;
        static int host;

        __attribute__((constructor)) static void map_shifts(void) {
            const char *path = getenv("SHIFTED_CLOCKS"), *number = getenv("SHIFTED_HOST");
            int file = path && number ? open(path, O_RDONLY) : -1;
            if (file < 0) return;
            void *page = mmap(NULL, 4096, PROT_READ, MAP_SHARED, file, 0);
            close(file);
            if (page == MAP_FAILED) abort();
            host = atoi(number);
            shifts = page;
        }

        int clock_gettime(clockid_t clock, struct timespec *time) {
            int code = syscall(SYS_clock_gettime, clock, time);
            if (code == 0 && clock == CLOCK_REALTIME && shifts) time->tv_sec += shifts[0] + shifts[host];
            return code;
        }
        """

    /// Builds the library; daemons that start from now on use it.
    init(_ cluster: TestCluster) throws {
        let library = cluster.base.appending(path: "clocks.so").path
        let shifts = cluster.base.appending(path: "clocks")
        let built = try run(
            "/usr/bin/env", ["clang", "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input: Data(Self.source.utf8))
        try #require(built.code == 0, "\(built.all)")
        try Data(count: 4096).write(to: shifts)
        file = try FileHandle(forWritingTo: shifts)
        cluster.variables = { node in
            ["LD_PRELOAD": library, "SHIFTED_CLOCKS": shifts.path, "SHIFTED_HOST": "\(self.slot(of: node))"]
        }
    }

    /// The time on a host whose clock is right.
    var now: Date { Date() + Double(shared) }

    /// Lets time pass on all hosts at once.
    func advance(seconds: Int64) throws {
        shared += seconds
        try store(shared, in: 0)
    }

    func advance(days: Int64) throws { try advance(seconds: days * Self.day) }

    /// Sets one host's clock ahead of the others; 0 puts it right.
    func skew(_ node: String, days: Int64) throws { try store(days * Self.day, in: slot(of: node)) }

    private func slot(of node: String) -> Int {
        if !hosts.contains(node) { hosts.append(node) }
        return hosts.prefix { $0 != node }.count + 1
    }

    private func store(_ seconds: Int64, in slot: Int) throws {
        try file.seek(toOffset: UInt64(slot * 8))
        try file.write(contentsOf: (0..<8).map { UInt8(truncatingIfNeeded: seconds >> ($0 * 8)) })
    }
}
