import Glibc
import HostAccess
import Platform
import TaskHelper

/// Keeps the files that are mounted into one container at the current generation.
///
/// A round runs the helper's `replaceFile` for each outdated file in turn. Rounds never overlap, and the first begins when
/// the container runs.
final class MountedFiles {
    typealias Answer = (Result<Void, SystemError>) -> Void

    private let files: [MountedFile]
    private let host: any Host
    private let options: ContainerRunner.Options
    /// The container's first process; `nil`: it does not run yet.
    private var program: (any ProcessHandle)?
    /// Callers that wait for the next round.
    private var waiting: [Answer] = []
    private var isBusy = false
    private var isClosed = false

    /// A container can lead the helper into a file system that never answers.
    private static let helperTimeout = Duration.seconds(20)
    // Exit codes of `Helper/replace.h`.
    private static let targetIsLink: Int32 = 200
    private static let targetIsForeign: Int32 = 201

    init(_ files: [MountedFile], host: any Host, options: ContainerRunner.Options) {
        self.files = files
        self.host = host
        self.options = options
    }

    /// Called when the container runs. Always begins a round: an earlier agent may have died during one.
    func attachToProgram(_ program: any ProcessHandle) {
        self.program = program
        refresh { _ in }
    }

    /// Calls `done` when the container has the current files, or has ended; at once if no file is out of date.
    func refresh(done: @escaping Answer) {
        guard !files.isEmpty else { return done(.success(())) }
        waiting.append(done)
        beginRound()
    }

    /// The container has ended, and its files are about to be wiped.
    func close() {
        isClosed = true
        beginRound()
    }

    // MARK: - Rounds

    private func beginRound() {
        guard !isBusy, !waiting.isEmpty, program != nil || isClosed else { return }
        let callers = waiting
        waiting = []
        isBusy = true
        continueRound(files[...], failure: nil) { [self] result in
            isBusy = false
            for done in callers { done(result) }
            beginRound()
        }
    }

    /// A file that fails does not hold back the others; the first failure is reported.
    private func continueRound(_ rest: ArraySlice<MountedFile>, failure: SystemError?, done: @escaping Answer) {
        guard let program, !isClosed else { return done(.success(())) }
        guard let file = rest.first else { return done(failure.map { .failure($0) } ?? .success(())) }
        replaceFile(file, in: program) { [self] reason in
            let own = reason.map {
                SystemError("replace", file.target, detail: "\($0); the file is updated when the task next starts")
            }
            continueRound(rest.dropFirst(), failure: failure ?? own, done: done)
        }
    }

    /// - Parameter done: receives the reason why the container lacks the current file; `nil`: success.
    private func replaceFile(_ file: MountedFile, in program: any ProcessHandle, done: @escaping (String?) -> Void) {
        var pinned: MountedFile.Pin?
        do {
            pinned = try file.pinCurrent()
            guard let pin = pinned else { return done(nil) }
            let words = try file.helperOptions(for: pin, beneath: options.mountsBeneath)
            var request = SpawnRequest(
                program: try Helper.path(on: host),
                arguments: ["conclave-replace", "replace", "task=3"] + words, environment: [])
            request.descriptors = [(child: 3, ours: program.pidfd)]
            let helper = try host.processes.spawn(request)
            let timer = host.time.after(Self.helperTimeout) { _ = try? helper.signal(SIGKILL) }
            helper.onExit { status in
                timer.cancel()
                done(Self.settlePin(pin, of: file, after: status))
            }
        } catch {
            if let pinned { file.abandon(pinned) }
            done("\(error)")
        }
    }

    /// Keeps the pins that may be mounted after the helper has exited, and returns the reason if the helper failed.
    private static func settlePin(_ pin: MountedFile.Pin, of file: MountedFile, after status: ExitStatus) -> String? {
        guard case .exited(let code) = status, code <= targetIsForeign else { return "the helper did not finish" }
        guard code != 0 else {
            do { try file.keepOnly(pin) } catch { return "\(error)" }
            return nil
        }
        file.abandon(pin)
        switch code {
        case targetIsLink, ESRCH: return nil
        case targetIsForeign: return "the path no longer leads to the mounted file"
        default: return "\(RunnerError.system("mount", code))"
        }
    }
}
