import Bytes
import Model
import Platform
import Wire

/// One message in the state directory, which is replaced as a whole, off the loop.
final class StateFile {
    private let host: any Host
    private let path: String
    private var wanted = Bytes()
    private var saved = Bytes()
    private var isSaving = false
    private var awaitingSave: [() -> Void] = []

    init(_ path: String, on host: any Host) { (self.path, self.host) = (path, host) }

    /// Whether the disk has refused the latest content.
    var isBehind: Bool { wanted != saved }

    /// `nil`: the file is missing or damaged.
    func read<Content: Message>(_ type: Content.Type) -> Content? {
        guard let bytes = try? host.files.read(path, limit: Limits.messageBytes),
            let content = try? Content.decode(bytes)
        else { return nil }
        (wanted, saved) = (bytes, bytes)
        return content
    }

    /// - Parameter done: called when the content is on disk, or the disk has refused it.
    func save(_ content: some Message, done: @escaping () -> Void = {}) {
        wanted = content.encoded()
        awaitingSave.append(done)
        writeWanted()
    }

    private func writeWanted() {
        guard !isSaving else { return }
        let (waiting, bytes, files, path) = (exchange(&awaitingSave, with: []), wanted, host.files, path)
        guard isBehind else { return waiting.forEach { $0() } }
        isSaving = true
        host.work.diskJob {
            (try? files.replace(path, with: bytes, mode: 0o600)) != nil
        } done: { [self] isWritten in
            isSaving = false
            if isWritten { saved = bytes }
            for done in waiting { done() }
            if !awaitingSave.isEmpty { writeWanted() }
        }
    }
}
