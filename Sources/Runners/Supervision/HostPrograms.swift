import Bytes
import Glibc
import HostAccess
import Meanings
import Model
import Platform

/// Runs the host's programs: `ip`, `nft`, `wg`, `systemctl` and the like.
package struct HostPrograms {
    package struct Outcome {
        package var output = ""
        /// The program's own first complaint; `nil`: it succeeded.
        package var failure: String?
    }

    let host: any Host

    package init(host: any Host) { self.host = host }

    /// The daemon's own folders come first, so that `iptables` is the one that its engine runs.
    private static let folders =
        (unsafe getenv("PATH").map { unsafe String(cString: $0) } ?? "").split(separator: ":").filter {
            $0.hasPrefix("/")
        }
        .map { String($0) } + ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]

    /// Far longer than the largest table takes to load.
    private static let timeLimit = Duration.seconds(60)

    /// The program's path; `nil`: it is not installed.
    package static func find(_ name: String) -> String? {
        // Debian 12 installs wireguard-go under a shorter name.
        let names = name == "wireguard-go" ? [name, "wireguard"] : [name]
        return names.flatMap { name in folders.map { "\($0)/\(name)" } }.first { unsafe access($0, X_OK) == 0 }
    }

    /// `done` is called in a later turn.
    package func run(_ command: HostCommand, done: @escaping (Outcome) -> Void) {
        let name = command.words[0]
        do throws(SystemError) {
            guard let path = Self.find(name) else { throw SystemError("run", name, detail: "it is not installed") }
            let environment = ["PATH=" + Self.folders.joined(separator: ":"), "LC_ALL=C"]
            let request = SpawnRequest(program: path, arguments: command.words, environment: environment)
            try ProgramRun(name, harmless: command.harmless, done: done).startProgram(
                request, input: command.input, within: Self.timeLimit, on: host)
        } catch {
            host.time.atEndOfTurn { done(Outcome(failure: "\(error)")) }
        }
    }
}

/// One program from its start until it has ended and its outputs are read.
private final class ProgramRun {
    private let name: String
    private let harmless: String?
    private var done: ((HostPrograms.Outcome) -> Void)?
    private var outputs: [EndOfStream] = []
    private var streams: [any Connection] = []
    private var openOutputs = 2
    private var status: ExitStatus?
    private var timer: (any Platform.Timer)?

    /// The listing of a host with thousands of links fits.
    private static let outputBytes = 16 << 20

    init(_ name: String, harmless: String?, done: @escaping (HostPrograms.Outcome) -> Void) {
        self.name = name
        self.harmless = harmless
        self.done = done
    }

    func startProgram(_ request: SpawnRequest, input: String, within limit: Duration, on host: any Host)
        throws(SystemError)
    {
        var request = request
        var theirs: [OwnedDescriptor] = []
        defer { for each in theirs { each.close() } }
        for child: Descriptor in 0...2 {
            let pipe = try host.processes.openPipe()
            theirs.append(child == 0 ? pipe.read : pipe.write)
            request.descriptors.append((child, theirs[Int(child)]))
            let stream = try host.processes.openPipeStream(child == 0 ? pipe.write : pipe.read)
            let end = child == 0 ? EndOfStream {} : EndOfStream(keeping: Self.outputBytes) { [self] in outputEnded() }
            end.connection = stream
            stream.startEvents(end)
            streams.append(stream)
            if child != 0 { outputs.append(end) }
        }
        defer { streams[0].close() }
        let process = try host.processes.spawn(request)
        if !input.isEmpty { streams[0].write(wiping: [Bytes(utf8: input)]) }
        timer = host.time.after(limit) { [self] in
            if status == nil { process.killWithGroup() }
            for stream in streams { stream.abort() }
        }
        process.onExit { [self] in
            status = $0
            finishIfOver()
        }
    }

    private func outputEnded() {
        openOutputs -= 1
        finishIfOver()
    }

    private func finishIfOver() {
        guard let status, openOutputs == 0, let done = done.take() else { return }
        timer?.cancel()
        let texts = exchange(&outputs, with: []).map { String(decoding: $0.content, as: UTF8.self) }
        streams = []
        timer = nil
        let complaint = texts[1].split(separator: "\n").first.map { String($0.prefix(200)) }
        let isHarmless = harmless.map { complaint?.contains($0) == true } == true
        let failure =
            status == .exited(0) || isHarmless ? nil : "\(name): \(complaint ?? "exit code \(status.code ?? -1)")"
        done(HostPrograms.Outcome(output: texts[0], failure: failure))
    }
}
