import Bytes
import Masking
import Model
import Platform
import Worker

// MARK: - The logs of ended tasks
//
// A log outlives its task and that task's secrets, and no lock covers it. So the node overwrites the task's values there, at the
// last moment at which it has them.

/// The values that a program may have printed.
struct PrintableValues {
    var values: [SecretBox] = []
    /// `false`: the node has forgotten some, as after a restart.
    var isComplete = false
}

extension AgentDriver {
    /// Keeps the values of a program that has just ended, until its log is masked.
    func keepPrintableValues(of id: TaskID) {
        guard let held = agent.task(id), held.isLive else { return }
        driven[id]?.printable = PrintableValues(
            values: held.knownQuotableValues, isComplete: held.quotableValues != nil)
    }

    /// Has the task's record say that its log has a value, for an agent that no longer knows the value.
    func noteLoggedValue(of id: TaskID) {
        guard driven[id]?.note?.hasLoggedValue == false else { return }
        driven[id]?.note?.hasLoggedValue = true
        writeLater(noteOf: id)
    }

    /// Masks the log of a task that is cleaned up, or removes it if it has a value that the node no longer knows.
    func maskLog(of id: TaskID) {
        guard let entry = driven[id] else { return }
        let work = { [weak self, unowned entry] in
            guard let self else { return }
            let printable = exchange(&entry.printable, with: PrintableValues())
            let mustGo = !printable.isComplete && entry.note?.hasLoggedValue == true
            guard mustGo || !printable.values.isEmpty else { return }
            let files = environment.files
            let path = plan.options.logPath(of: id)
            environment.work.diskJob {
                let isMasked = !mustGo && (try? Self.mask(printable.values, in: path, files)) != nil
                if !isMasked { TaskRecords.removeLog(path, files) }
            } done: {
            }
        }
        // The node's own last search must still find the values.
        if entry.logReads == 0 { work() } else { entry.afterLogReads = work }
    }

    private static let pieceBytes = 1 << 18
    /// More than a log keeps, also if no daemon has trimmed it.
    private static let searchedBytes: UInt64 = 32 << 20

    private static func mask(_ values: [SecretBox], in path: String, _ files: any Files) throws(SystemError) {
        guard let size = try files.status(path)?.size, size > 0 else { return }
        let searched = SearchedValues(values.map { SearchedValues.Value($0) })
        guard !searched.isEmpty else { return }
        let file = try files.open(path, create: false)
        defer { file.close() }
        var masker = FileMasker(searched)
        var isChanged = false
        // A long log begins with a hole, which may be huge.
        var offset = size - min(size, searchedBytes)
        while case let piece = try file.read(at: offset, count: pieceBytes), !piece.isEmpty {
            defer { piece.wipe() }
            for range in masker.ranges(in: piece, at: offset) {
                try file.write(Bytes([UInt8](repeating: UInt8(ascii: "*"), count: range.count)), at: range.lowerBound)
                isChanged = true
            }
            offset += UInt64(piece.count)
        }
        if isChanged { try file.sync() }
    }
}
