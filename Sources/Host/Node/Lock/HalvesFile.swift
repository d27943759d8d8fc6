import Bytes
import Model
import Platform
import Sealing
import Wire

/// The file `halves`, and its content as it is on the disk: no half is shown that a crash could take away (K5).
final class HalvesFile {
    private(set) var content = HeldHalves()
    private let folder: String
    private let environment: any Environment
    private var waiting: [(change: (inout HeldHalves) -> Void, done: (SystemError?) -> Void)] = []
    private var isWriting = false

    static let name = "halves"

    init(in folder: String, _ environment: any Environment) {
        self.folder = folder
        self.environment = environment
        // An interrupted write may have left halves that have been deleted since.
        for name in (try? environment.files.list(folder)) ?? [] where name.hasPrefix("\(Self.name).") {
            try? KeyringFile.destroy("\(folder)/\(name)", environment.files)
        }
        content = Self.read(path, environment.files) ?? HeldHalves()
    }

    private var path: String { "\(folder)/\(Self.name)" }

    /// A damaged file needs no copy: its managers notice, and give new halves.
    private static func read(_ path: String, _ files: any Files) -> HeldHalves? {
        try? HeldHalves.decode(wiping: files.read(path, limit: 1 << 20))
    }

    /// Writes the file again if the disk no longer has it, as the next boot would find out.
    func checkDisk() {
        let path = path
        let files = environment.files
        let expected = content
        environment.work.diskJob {
            Self.read(path, files) ?? HeldHalves() == expected
        } done: { [weak self] isIntact in
            if !isIntact { self?.changeHalves({ _ in }, done: { _ in }) }
        }
    }

    /// Applies `change` when its turn comes, and writes the result.
    func changeHalves(_ change: @escaping (inout HeldHalves) -> Void, done: @escaping (SystemError?) -> Void) {
        waiting.append((change, done))
        writeNext()
    }

    var isIdle: Bool { !isWriting }

    private func writeNext() {
        guard !isWriting, !waiting.isEmpty else { return }
        let (change, done) = waiting.removeFirst()
        var next = content
        change(&next)
        isWriting = true
        environment.work.diskJob { [next, path, files = environment.files] () -> SystemError? in
            let bytes = next.encodedForWiping()
            defer { bytes.wipe() }
            // A rename frees the old file's blocks without touching them, so the file is held open across it.
            let old = try? files.open(path, create: false)
            defer { old?.close() }
            do throws(SystemError) { try files.replace(path, with: bytes, mode: 0o600) } catch { return error }
            try? old.map(KeyringFile.overwrite)
            return nil
        } done: { [self] error in
            isWriting = false
            if error == nil { content = next }
            done(error)
            writeNext()
        }
    }
}
