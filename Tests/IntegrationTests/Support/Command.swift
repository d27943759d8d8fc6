import Foundation
import TestSupport

/// The output and exit code of a program that has ended.
struct Finished: Sendable {
    var code: Int32
    var output: String
    var errors: String

    var lines: [String] { output.split(separator: "\n").map(String.init) }
    /// Everything in one text, for a failed expectation.
    var all: String { "exit \(code)\n\(output)\(errors)" }
}

/// A running program, with its output in files, so that no full pipe can block it.
///
/// Foundation's `Process` would pass on the signal mask of the test's thread, which blocks nearly all signals, so a
/// daemon could not be stopped.
final class Running: @unchecked Sendable {
    let pid: Int32
    private let folder: URL
    private var status: Int32?

    init(_ program: String, _ arguments: [String], environment: [String: String] = [:], input: Data? = nil) throws {
        folder = FileManager.default.temporaryDirectory.appending(path: "conclave-run-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe posix_spawn_file_actions_destroy(&actions) }
        for (descriptor, name) in [(Int32(1), "out"), (2, "err")] {
            let path = folder.appending(path: name).path
            unsafe posix_spawn_file_actions_addopen(&actions, descriptor, path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        }
        // In memory: a value that a test hands over is in no file.
        let temporaryFile = 0x40_0000 | O_DIRECTORY  // O_TMPFILE
        let memory = input == nil ? -1 : unsafe open("/dev/shm", temporaryFile | O_RDWR | O_CLOEXEC, 0o600)
        defer { if memory >= 0 { close(memory) } }
        if let input {
            let handle = FileHandle(fileDescriptor: memory, closeOnDealloc: false)
            try handle.write(contentsOf: input)
            try handle.seek(toOffset: 0)
            unsafe posix_spawn_file_actions_adddup2(&actions, memory, 0)
        } else {
            unsafe posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        }
        let variables = ProcessInfo.processInfo.environment.merging(environment) { $1 }.map { "\($0)=\($1)" }
        var words: [UnsafeMutablePointer<CChar>?] = unsafe ([program] + arguments).map { unsafe strdup($0) } + [nil]
        var settings: [UnsafeMutablePointer<CChar>?] = unsafe variables.map { unsafe strdup($0) } + [nil]
        defer { for at in unsafe words.indices { unsafe free(words[at]) } }
        defer { for at in unsafe settings.indices { unsafe free(settings[at]) } }
        var attributes = posix_spawnattr_t()
        unsafe posix_spawnattr_init(&attributes)
        defer { unsafe posix_spawnattr_destroy(&attributes) }
        var none = sigset_t()
        unsafe sigemptyset(&none)
        unsafe posix_spawnattr_setsigmask(&attributes, &none)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
        var started: pid_t = 0
        let code = unsafe posix_spawn(&started, program, &actions, &attributes, &words, &settings)
        guard code == 0 else { throw TestFailure("\(program) can't be run: error \(code)") }
        pid = started
    }

    var output: String { text("out") }
    var errors: String { text("err") }
    private func text(_ name: String) -> String {
        (try? String(decoding: Data(contentsOf: folder.appending(path: name)), as: UTF8.self)) ?? ""
    }

    /// Whether the program is still running.
    var isRunning: Bool {
        collect(WNOHANG)
        return status == nil
    }

    func wait() -> Finished {
        while status == nil { collect(0) }
        let status = status ?? 0
        let signal = status & 0x7f
        let finished = Finished(
            code: signal == 0 ? status >> 8 & 0xff : 128 + signal, output: output, errors: errors)
        try? FileManager.default.removeItem(at: folder)
        return finished
    }

    private func collect(_ options: Int32) {
        guard status == nil else { return }
        var now: Int32 = 0
        let result = unsafe waitpid(pid, &now, options)
        if result == pid { status = now }
        precondition(result >= 0 || errno == EINTR, "program \(pid) is not our child: error \(errno)")
    }
}

/// Runs a program to its end.
@discardableResult
func run(
    _ program: String, _ arguments: [String], environment: [String: String] = [:], input: Data? = nil
) throws -> Finished {
    try Running(program, arguments, environment: environment, input: input).wait()
}

/// Polls until `condition` holds; `false` when it still does not after `seconds`, which are `scaled`.
///
/// The pause between two polls is three times the cost of one, to leave the CPU to the work being waited for.
func eventually(within seconds: Double = 20, _ condition: () throws -> Bool) rethrows -> Bool {
    let clock = ContinuousClock()
    let start = clock.now
    while clock.now < start + .seconds(scaled(seconds)) {
        let begin = clock.now
        if try condition() { return true }
        // Most conditions start programs, so a long wait asks less often.
        let pause = max(.milliseconds(20), (clock.now - begin) * 4, (clock.now - start) / 8)
        usleep(UInt32(min(pause, .milliseconds(900)) / .microseconds(1)))
    }
    return try condition()
}

/// The folder of the programs under test.
let productsFolder = Repository.program("conclaved").deletingLastPathComponent()

/// The variables that `conclave` otherwise sets by starting itself again, which takes half of a short command's time. The
/// pages' commands and the hosts' scenarios run without them.
let hardenedVariables = ["LD_BIND_NOW": "1", "SWIFT_BACKTRACE": "enable=no"]

let isRoot = getuid() == 0
