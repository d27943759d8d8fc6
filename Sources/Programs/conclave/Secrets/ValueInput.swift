import Bytes
import Glibc
import Linux
import Model
import Platform
import Text

/// Reads a secret's value or a config's data from standard input, a file, or a prompt without echo.
enum ValueInput {
    /// Reads a secret's value straight into locked memory; prompts for it on a terminal.
    ///
    /// - Parameter isNew: whether the value is new, so that the prompt asks for it twice.
    static func secret(
        _ path: String, asking question: String = "Value: ", isNew: Bool = false
    ) throws(Failure) -> SecretBox {
        var differs = false
        do throws(SystemError) {
            let value =
                if path != "-" {
                    try SecretInput.read(path: path, limit: StoreLimits.secretBytes - 1)
                } else if Output.isTerminal(STDIN_FILENO) {
                    try SecretInput.ask(question, on: STDIN_FILENO)
                } else {
                    try SecretInput.read(STDIN_FILENO, limit: StoreLimits.secretBytes - 1)
                }
            if let value {
                let box = SecretBox(value)
                guard isNew, path == "-", Output.isTerminal(STDIN_FILENO) else { return box }
                let again = try SecretInput.ask("Repeat the value: ", on: STDIN_FILENO)
                if let again, box.lend({ $0.equals(again) }) { return box }
                differs = true
            }
        } catch {
            if error.code == EFBIG {
                throw Failure(
                    .invalid, "secret data must be larger than 0 and less than \(StoreLimits.secretBytes) bytes")
            }
            if error.code == ECANCELED { throw empty(path) }
            if error.code == EMSGSIZE {
                throw Failure(
                    .invalid, "only one line can be typed, and nothing was stored", why: error.detail,
                    try: "the name of a file with the value, or a pipe")
            }
            guard error.code == ENOENT, isNew else { throw failure(path, error.code) }
            throw failure(path, error.code).advising(
                "a file that holds the value, or a pipe: a value is never an argument", on: .unspecified)
        }
        if differs { throw Failure(.invalid, "the two values differ, and nothing was stored", try: "again") }
        throw empty(path)
    }

    /// A token, key or passphrase from standard input or a prompt, without the newline that `echo` adds.
    static func line(asking question: String) throws(Failure) -> SecretBox {
        let read = try secret("-", asking: question)
        let count = unsafe read.borrow { bytes in
            unsafe bytes.count
                - (bytes.reversed().prefix { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }.count)
        }
        guard count > 0 else { throw empty("-") }
        return SecretBox(
            unsafe read.borrow { unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: $0[..<count])) })
    }

    /// Whether standard input is a pipe with unread data.
    static var isPiped: Bool {
        var status = stat()
        var waiting = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        return unsafe fstat(STDIN_FILENO, &status) == 0 && status.st_mode & S_IFMT == S_IFIFO
            && poll(&waiting, 1, 0) > 0 && waiting.revents & Int16(POLLIN) != 0
    }

    /// A config's data.
    static func config(_ path: String) throws(Failure) -> Bytes {
        try withDescriptor(path) { (descriptor) throws(Failure) in
            var buffer = [UInt8](repeating: 0, count: StoreLimits.configBytes)
            let count = try fill(&buffer, from: descriptor, path)
            guard count > 0 else { throw empty(path) }
            guard count < StoreLimits.configBytes else {
                throw Failure(
                    .invalid, "config data must be larger than 0 and less than \(StoreLimits.configBytes) bytes")
            }
            return Bytes(buffer[..<count])
        }
    }

    /// Throws the error that reading would throw if the file is missing or this user may not read it.
    static func checkReadable(_ path: String) throws(Failure) {
        guard unsafe access(path, R_OK) == 0 else { throw failure(path, errno) }
    }

    /// A file as it is, or all of standard input.
    static func text(_ path: String, limit: Int) throws(Failure) -> [UInt8] {
        try withDescriptor(path) { (descriptor) throws(Failure) in
            var buffer = [UInt8](repeating: 0, count: limit + 1)
            let count = try fill(&buffer, from: descriptor, path)
            guard count <= limit else {
                throw Failure(.invalid, "\(path.printable) has more than \(limit) bytes")
            }
            return Array(buffer[..<count])
        }
    }

    /// The lines of a small text file, such as an `--env-file`, without byte order marks: in concatenated files any
    /// line may begin with one.
    static func lines(_ path: String) throws(Failure) -> [String] {
        try withDescriptor(path) { (descriptor) throws(Failure) in
            var buffer = [UInt8](repeating: 0, count: StoreLimits.configBytes)
            let count = try fill(&buffer, from: descriptor, path)
            guard count < StoreLimits.configBytes else {
                throw Failure(.invalid, "\(path.printable) has more than \(StoreLimits.configBytes - 1) bytes")
            }
            guard let text = try? FileText.read(buffer[..<count]), !text.utf8.contains(0) else {
                throw Failure(
                    .invalid, "\(path.printable) is not text in UTF-8",
                    try: "convert it, for example with iconv -f UTF-16 -t UTF-8")
            }
            // Also splits at Windows line ends, which are a single `Character`.
            // A file without any line feed may end its lines with carriage returns alone.
            let end: Character = text.utf8.contains(UInt8(ascii: "\n")) ? "\n" : "\r"
            return text.split { $0 == end || $0 == "\r\n" }.map { String(FileText.withoutMarks($0)) }
        }
    }

    // MARK: - Descriptors

    /// Passes on each line of a file of any size, while `body` returns true. A line is cut into parts of a megabyte at
    /// most.
    static func forEachLine(of path: String, _ body: (String) -> Bool) throws(Failure) {
        try withDescriptor(path) { (descriptor) throws(Failure) in
            var buffer = [UInt8](repeating: 0, count: 1 << 19)
            var rest = [UInt8]()
            while case let count = try fill(&buffer, from: descriptor, path), count > 0 {
                var lines = (rest + buffer[..<count]).split(
                    separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
                rest = lines.count > 1 || rest.isEmpty ? Array(lines.removeLast()) : []
                guard lines.allSatisfy({ body(String(decoding: $0, as: UTF8.self)) }) else { return }
            }
            if !rest.isEmpty { _ = body(String(decoding: rest, as: UTF8.self)) }
        }
    }

    private static func withDescriptor<R>(
        _ path: String, _ body: (Int32) throws(Failure) -> R
    ) throws(Failure) -> R {
        if path == "-" { return try body(STDIN_FILENO) }
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure(path, errno) }
        defer { close(descriptor) }
        return try body(descriptor)
    }

    private static func fill(_ buffer: inout [UInt8], from descriptor: Int32, _ path: String) throws(Failure) -> Int {
        var result = Result<Int, Failure>.success(0)
        unsafe buffer.withUnsafeMutableBytes { space in
            do throws(Failure) {
                result = .success(try unsafe fill(space, from: descriptor, path))
            } catch {
                result = .failure(error)
            }
        }
        return try result.get()
    }

    /// Reads to the end, or until the buffer is full.
    private static func fill(
        _ buffer: UnsafeMutableRawBufferPointer, from descriptor: Int32, _ path: String
    ) throws(Failure) -> Int {
        var count = 0
        while count < buffer.count {
            let received = unsafe read(descriptor, buffer.baseAddress.map { unsafe $0 + count }, buffer.count - count)
            if received == 0 { break }
            if received > 0 { count += received } else if errno != EINTR { throw failure(path, errno) }
        }
        return count
    }

    private static func empty(_ path: String) -> Failure {
        Failure(
            .invalid,
            path == "-"
                ? "error reading from STDIN: data is empty" : "error reading from \(path.printable): data is empty")
    }

    private static func failure(_ path: String, _ number: Int32) -> Failure {
        let reason = unsafe String(cString: strerror(number)).lowercased()
        let name = path == "-" ? "STDIN" : path.printable
        return Failure(
            number == EACCES ? .denied : .unspecified, "error reading from \(name): \(reason)")
    }
}
