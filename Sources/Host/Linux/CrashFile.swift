import Bytes
import CLinux
import Model
import Platform

/// The file in which a daemon's processes record the work items that they crashed in: IDs and numbers, never a value.
///
/// A kill leaves no record, since it says nothing about the work that it interrupted.
package struct CrashFile {
    private let path: String
    private let files = LinuxFiles()

    /// How many of the newest records are kept; a work item is left out after three.
    private static let maxRecords = 768

    package init(_ path: String) { self.path = path }

    /// Reads the earlier crashes, and arranges for this process to record its own. Once per process, on the loop's
    /// thread.
    package func startRecording() throws(SystemError) -> CrashQuarantine {
        let size = MemoryLayout<cl_crash>.size
        let found = (try? files.read(path, limit: 2 * Self.maxRecords * size)) ?? Bytes()
        let count = found.count / size
        let kept = found.slice(max(0, count - Self.maxRecords) * size..<count * size)
        // A partial record, or unreadable content, would corrupt the records appended after it.
        if kept.isEmpty {
            clear()
        } else if kept.count != found.count {
            try? files.replace(path, with: kept, mode: 0o600)
        }
        let code = unsafe cl_record_crashes(path)
        guard code == 0 else { throw SystemError("open", path, code: code) }
        let crashes = stride(from: 0, to: kept.count, by: size).compactMap { offset in
            let record = unsafe kept.withUnsafeBytes {
                unsafe $0.loadUnaligned(fromByteOffset: offset, as: cl_crash.self)
            }
            return WorkItem(record.work_item).map { Crash(in: $0, at: Moment(milliseconds: record.milliseconds)) }
        }
        return CrashQuarantine(after: crashes) { WorkItem(cl_exchange_work_item($0?.raw ?? cl_work_item())) }
    }

    /// Forgets the crashes: after a clean stop, as for an upgrade, every work item is tried again.
    package func clear() { _ = try? files.remove(path) }
}

extension WorkItem {
    fileprivate init?(_ raw: cl_work_item) {
        guard let kind = Kind(rawValue: raw.kind) else { return nil }
        self.init(kind, ID<WorkItem>(high: raw.high, low: raw.low), Revision(raw.revision))
    }

    fileprivate var raw: cl_work_item {
        cl_work_item(kind: kind.rawValue, high: object.high, low: object.low, revision: revision.rawValue)
    }
}
