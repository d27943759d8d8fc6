import Bytes
import Cryptography
import Glibc
import Linux
import Model
import Platform
import Storage
import Text

/// Reads a backup chunk by chunk from a file or standard input, and reads the key or passphrase that opens it.
final class BackupInput {
    let name: String
    private let descriptor: OwnedDescriptor
    private var buffer = [UInt8](repeating: 0, count: 1 << 16)

    init(_ path: String) throws(Failure) {
        name = path == "-" ? "standard input" : path.printable
        let opened: OwnedDescriptor? =
            path == "-" ? .standardInput : OwnedDescriptor(opened: unsafe open(path, O_RDONLY | O_CLOEXEC))
        guard let opened else { throw Self.failure("read", name, errno) }
        descriptor = opened
    }

    /// The next chunk, which is short only at the end; `nil`: end of input.
    func nextChunk() throws(Failure) -> Bytes? {
        var count = 0
        while count < buffer.count {
            let received = unsafe buffer.withUnsafeMutableBytes {
                unsafe read(descriptor.number, $0.baseAddress! + count, $0.count - count)
            }
            if received == 0 { break }
            if received > 0 { count += received } else if errno != EINTR { throw Self.failure("read", name, errno) }
        }
        return count == 0 ? nil : Bytes(buffer[..<count])
    }

    static func failure(_ verb: String, _ name: String, _ number: Int32) -> Failure {
        Failure(
            number == EACCES ? .denied : number == ENOENT ? .notFound : .unspecified, "can't \(verb) \(name)",
            why: unsafe String(cString: strerror(number)).lowercased())
    }

    // MARK: - Keys and passphrases

    /// The content of a file that holds a key or passphrase.
    static func readSecretFile(_ path: String) throws(Failure) -> SecretBox {
        guard !BackupKey.isSecret(path) else {
            throw Failure(
                .invalid, "the name of the private key's file is needed, not the key itself",
                why: "other users of this host can see a command's arguments",
                try: "conclave backup keygen, for a new key that nobody has seen")
        }
        do throws(SystemError) {
            if let read = try SecretInput.read(path: path, limit: SecretInput.lineBytes) { return SecretBox(read) }
        } catch {
            throw Failure(
                error.code == EACCES ? .denied : .unspecified, "can't read \(path.printable)", why: error.detail)
        }
        throw Failure(.invalid, "\(path.printable) is empty")
    }

    /// A passphrase from its file, without the newline, or from a prompt; a new passphrase is prompted for twice.
    ///
    /// - Parameter advice: what to try if there is no terminal for the prompt.
    static func passphrase(
        _ path: String?, isNew: Bool,
        withoutTerminal advice: String = "--passphrase-file, or a key: conclave backup create --to, and --key to open"
    ) throws(Failure) -> SecretBox {
        if let path {
            let read = try readSecretFile(path)
            let count = unsafe read.borrow { bytes in
                unsafe bytes.count
                    - bytes.reversed().prefix { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }.count
            }
            guard count > 0 else { throw Failure(.invalid, "\(path.printable) is empty") }
            // A passphrase of several lines could never be typed at the prompt.
            guard unsafe !read.borrow({ unsafe $0[..<count].contains(UInt8(ascii: "\n")) }) else {
                throw Failure(
                    .invalid, "a passphrase must be a single line", why: "\(path.printable) has several lines")
            }
            return SecretBox(
                unsafe read.borrow { unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: $0[..<count])) })
        }
        let first = try promptForPassphrase("Passphrase: ", advice)
        if isNew, try promptForPassphrase("Repeat the passphrase: ", advice) != first {
            throw Failure(.invalid, "the two passphrases differ", try: "again")
        }
        return first
    }

    private static func promptForPassphrase(_ question: String, _ advice: String) throws(Failure) -> SecretBox {
        do throws(SystemError) {
            if let typed = try SecretInput.ask(question) { return SecretBox(typed) }
        } catch {
            guard error.code != EMSGSIZE else {
                throw Failure(.invalid, "a passphrase must be a single line", why: error.detail)
            }
            throw Failure(
                .invalid, "there is no terminal to prompt for a passphrase", why: error.detail, try: advice)
        }
        throw Failure(.invalid, "a passphrase is needed")
    }

    /// Stores a new private key in a file that this user alone may read.
    static func storeKey(_ text: SecretBox, _ path: String) throws(Failure) {
        let files = LinuxFiles()
        do throws(SystemError) {
            try files.createSecret(path, text, mode: 0o600, uid: getuid(), gid: getgid())
            try files.open(path, create: false).sync()
        } catch {
            throw Failure(
                error.code == EEXIST ? .conflict : .unspecified, "the private key can't be stored in \(path.printable)",
                why: error.detail,
                try: error.code == EEXIST ? "another file name: without the old key its backups are lost" : "")
        }
    }
}

/// The destination of a new backup: a file that appears once complete and durable, a device, a pipe or standard output.
final class BackupOutput {
    private let path: String
    private let replaces: Bool
    private let files = LinuxFiles()
    /// The temporary file; `nil`: the backup is streamed.
    private var file: (any OpenFile)?
    private var temporary = ""
    /// The descriptor of the device, pipe or standard output.
    private var stream = OwnedDescriptor.standardOutput
    private(set) var count: UInt64 = 0
    /// Whether the backup goes to a regular file; otherwise only its reader knows whether it is kept.
    private(set) var isFile = true

    init(_ path: String, replaces: Bool) throws(Failure) {
        self.path = try Self.resolveLinks(path)
        self.replaces = replaces
        if path == "-" || Self.isStream(path) {
            if path != "-" {
                let opened = unsafe open(path, O_WRONLY | O_CLOEXEC)
                guard opened >= 0 else { throw BackupInput.failure("write to", path.printable, errno) }
                stream = OwnedDescriptor(opened)
            }
            guard !Output.isTerminal(stream.number) else {
                throw Failure(.invalid, "a backup can't be written to a terminal", try: "a file name, or a pipe")
            }
            var status = stat()
            isFile = unsafe fstat(stream.number, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
            return
        }
        try checkDestination()
        temporary = "\(self.path).new-\(getpid())"
        do throws(SystemError) {
            try files.remove(temporary)
            Unfinished.removeOnSignal(temporary)
            file = try files.open(temporary, create: true)
        } catch {
            throw failure(error)
        }
    }

    deinit { if file != nil { _ = try? files.remove(temporary) } }

    /// Resolves symbolic links; otherwise the backup would land in the link's folder.
    private static func resolveLinks(_ path: String) throws(Failure) -> String {
        var status = stat()
        // The kernel refuses to follow a link that another user left in a world-writable folder.
        guard unsafe stat(path, &status) == 0 || errno != EACCES else {
            throw BackupInput.failure("write to", path.printable, EACCES)
        }
        return realPath(of: path) ?? path
    }

    /// Whether `path` is a character device or a pipe.
    private static func isStream(_ path: String) -> Bool {
        var status = stat()
        return unsafe stat(path, &status) == 0 && [S_IFCHR, S_IFIFO].contains(status.st_mode & S_IFMT)
    }

    private func checkDestination() throws(Failure) {
        guard !path.isEmpty else { throw Failure(.invalid, "a backup needs a file name") }
        guard let status = try? files.status(path) else { return }
        guard status.kind == .file else {
            throw Failure(.conflict, "\(path.printable) is not a regular file", try: "another name")
        }
        guard replaces else { throw isThere }
    }

    private var isThere: Failure {
        Failure(.conflict, "\(path.printable) already exists", try: "another name, or --force")
    }

    func writeChunk(_ portion: Bytes) throws(Failure) {
        do throws(SystemError) {
            if let file {
                try file.write(portion, at: count)
            } else {
                try StandardOutput.write(portion, to: stream.number)
            }
        } catch {
            throw failure(error)
        }
        count += UInt64(portion.count)
    }

    /// Makes the backup durable under its final name.
    func finishBackup() throws(Failure) {
        guard let file else {
            guard !isFile || fsync(stream.number) == 0 else {
                throw BackupInput.failure("write to", path.printable, errno)
            }
            return
        }
        do throws(SystemError) { try file.sync() } catch { throw failure(error) }
        // `link` never replaces a file that took the name meanwhile, but not every file system has hard links.
        let isNamed = unsafe !replaces && link(temporary, path) == 0
        guard replaces || isNamed || errno != EEXIST else { throw isThere }
        if !isNamed { try checkDestination() }
        do throws(SystemError) {
            if isNamed { try files.remove(temporary) } else { try files.rename(temporary, to: path) }
            self.file = nil
            let folder = path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
            try files.syncDirectory(folder)
        } catch {
            throw failure(error)
        }
    }

    private func failure(_ error: SystemError) -> Failure {
        Failure(.unspecified, "the backup can't be stored", why: "\(error)")
    }
}

/// The temporary file to remove when a signal ends the command.
private enum Unfinished {
    /// Set once, before the handler is installed; never freed.
    nonisolated(unsafe) private static var path: UnsafeMutablePointer<CChar>?

    static func removeOnSignal(_ name: String) {
        unsafe path = strdup(name)
        for signal in [SIGINT, SIGTERM, SIGHUP, SIGQUIT] {
            _ = Glibc.signal(signal) { signal in
                if let path = unsafe Unfinished.path { _ = unsafe unlink(path) }
                _ = Glibc.signal(signal, SIG_DFL)
                raise(signal)
            }
        }
    }
}
