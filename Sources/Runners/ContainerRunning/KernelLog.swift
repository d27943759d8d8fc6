import Glibc

/// The kernel's log, which names an out-of-memory kill also after the container's control group is gone.
enum KernelLog {
    /// Reads the whole log, so not on the loop's thread. A log that can't be read has no kill.
    static func hasMemoryKill(in container: String) -> Bool {
        let file = unsafe Glibc.open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        var record = [UInt8](repeating: 0, count: 8192)
        while true {
            let count = unsafe read(file, &record, record.count)
            // EPIPE: the next record was overwritten meanwhile.
            if count < 0 && (errno == EPIPE || errno == EINTR) { continue }
            guard count > 0 else { return false }
            if isMemoryKill(record[..<count], in: container) { return true }
        }
    }

    /// - Parameter record: such as `6,812,4757,-;oom-kill:constraint=…,task_memcg=/libpod-3dcd…,task=dd,…`.
    static func isMemoryKill(_ record: ArraySlice<UInt8>, in container: String) -> Bool {
        let message = record.drop { $0 != UInt8(ascii: ";") }
        guard !container.isEmpty, message.starts(with: ";oom-kill:".utf8) else { return false }
        let fields = String(decoding: message, as: UTF8.self).split(separator: ",")
        return fields.first { $0.hasPrefix("task_memcg=") }?.contains(container) ?? false
    }
}
