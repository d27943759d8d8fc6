import Foundation
import Testing

/// A library that is preloaded into a cluster's daemons, and numbers that the test sets while they run.
///
/// The library's code finds the number that all hosts share in `numbers[0]`, and its own host's in `numbers[host]`.
final class Preload {
    private let file: FileHandle
    private var hosts: [String] = []

    private static let prelude = """
        #define _GNU_SOURCE
        #include <fcntl.h>
        #include <signal.h>
        #include <stdint.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        static int64_t zeros[1];
        static volatile int64_t *numbers = zeros;
        static int host;

        __attribute__((constructor)) static void map_numbers(void) {
            const char *path = getenv("PRELOAD_NUMBERS"), *number = getenv("PRELOAD_HOST");
            int file = path && number ? open(path, O_RDWR) : -1;
            if (file < 0) return;
            void *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
            close(file);
            if (page == MAP_FAILED) abort();
            host = atoi(number);
            numbers = page;
        }

        """

    /// Builds the library from C; daemons that start from now on use it.
    init(_ source: String, for cluster: TestCluster) throws {
        let library = cluster.base.appending(path: "preload.so").path
        let numbers = cluster.base.appending(path: "numbers")
        let built = try run(
            "/usr/bin/env", ["clang", "-shared", "-fPIC", "-x", "c", "-o", library, "-"],
            input: Data((Self.prelude + source).utf8))
        try #require(built.code == 0, "\(built.all)")
        try Data(count: 4096).write(to: numbers)
        file = try FileHandle(forWritingTo: numbers)
        cluster.variables = { node in
            ["LD_PRELOAD": library, "PRELOAD_NUMBERS": numbers.path, "PRELOAD_HOST": "\(self.slot(of: node))"]
        }
    }

    /// - Parameter node: `nil`: sets the number that all hosts share.
    func store(_ number: Int64, for node: String? = nil) throws {
        try file.seek(toOffset: UInt64((node.map(slot) ?? 0) * 8))
        try file.write(contentsOf: (0..<8).map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) })
    }

    private func slot(of node: String) -> Int {
        if !hosts.contains(node) { hosts.append(node) }
        return hosts.prefix { $0 != node }.count + 1
    }
}

extension Preload {
    /// Each host's number is the milliseconds that every synchronisation takes longer.
    static func slowDisks(for cluster: TestCluster) throws -> Preload {
        try Preload(
            """
            int fsync(int file) { usleep(numbers[host] * 1000); return syscall(SYS_fsync, file); }
            int fdatasync(int file) { usleep(numbers[host] * 1000); return syscall(SYS_fdatasync, file); }
            """, for: cluster)
    }

    /// Each host's number counts its renames down, and the daemon is killed right after the one that reaches zero.
    static func crashes(for cluster: TestCluster) throws -> Preload {
        try Preload(
            """
            int rename(const char *from, const char *to) {
                int code = syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
                if (__sync_sub_and_fetch(&numbers[host], 1) == 0) kill(getpid(), SIGKILL);
                return code;
            }
            """, for: cluster)
    }
}
