import Foundation
import Glibc

/// A test's own small disk that can fail as real ones do: ext4 in a file. Needs root; removed with its last reference.
package final class ScratchDisk: Sendable {
    private let folder = TemporaryFolder("disk")
    /// The mount point.
    package let path: String

    private struct Refusal: Error, CustomStringConvertible { let description: String }

    /// Creates and mounts the disk.
    ///
    /// - Parameter path: an empty folder; `nil`: a new temporary one.
    package init(at path: String? = nil, megabytes: Int = 512) throws {
        self.path = path ?? folder["disk"]
        if path == nil {
            try FileManager.default.createDirectory(atPath: folder["disk"], withIntermediateDirectories: true)
        }
        try run("truncate", "-s", "\(megabytes)M", folder["image"])
        try run("mkfs.ext4", "-q", "-m", "0", folder["image"])
        try mount()
        unsafe chmod(self.path, 0o700)
    }

    deinit { unsafe umount2(path, Int32(MNT_DETACH)) }

    package subscript(_ name: String) -> String { "\(path)/\(name)" }

    package func mount(readOnly: Bool = false) throws {
        try run("mount", "-o", "loop", folder["image"], path)
        // Remounted afterwards: a failed disk must be written to before it can be read.
        guard readOnly else { return }
        let flags = UInt(MS_REMOUNT | MS_RDONLY)
        try whileBusy("made read-only") { unsafe Glibc.mount(nil, path, nil, flags, nil) }
    }

    /// Unmounts the disk, and waits until its file system is gone. A sandbox that a daemon is trying has a copy of the
    /// mount; a new mount would join that copy, failed or read-only as it is.
    package func unmount() throws {
        try whileBusy("unmounted") { unsafe umount2(path, 0) }
        try whileBusy("released") {
            guard isAttached else { return 0 }
            errno = EBUSY
            return -1
        }
    }

    /// Whether a loop device has the image.
    private var isAttached: Bool {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/sys/block")) ?? []).contains { device in
            let backing = try? FileHandle(forReadingAtPath: "/sys/block/\(device)/loop/backing_file")?.readToEnd()
            return backing == Data("\(folder["image"])\n".utf8)
        }
    }

    /// Retries `call` while the disk is busy: a child that another test is starting holds our open files until it
    /// execs.
    private func whileBusy(_ what: String, _ call: () -> Int32) throws {
        let end = Date(timeIntervalSinceNow: scaled(20))
        while call() != 0 {
            let code = errno
            guard code == EBUSY, end > Date() else {
                throw Refusal(description: "\(path) can't be \(what): error \(code)")
            }
            usleep(10_000)
        }
    }

    /// Fails every change with `EIO` until the disk is mounted again. Synced data survives.
    package func fail() throws {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        defer { close(descriptor) }
        var how: UInt32 = 2  // EXT4_GOING_FLAGS_NOLOGFLUSH
        let shutDown: UInt = 0x8004_587d  // EXT4_IOC_SHUTDOWN
        guard unsafe ioctl(descriptor, shutDown, &how) == 0 else { throw Refusal(description: "ioctl: error \(errno)") }
    }

    private func run(_ program: String, _ arguments: String...) throws {
        let process = Process()
        process.executableURL = URL(filePath: "/usr/bin/env")
        process.arguments = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", program] + arguments
        try process.run()
        process.waitUntilExit()
        guard process.terminationStatus == 0 else {
            throw Refusal(description: "\(program) \(arguments) ended with \(process.terminationStatus)")
        }
    }
}
