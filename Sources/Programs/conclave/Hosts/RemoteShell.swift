import Compose
import Glibc
import HostChecks
import Linux
import Model
import Platform
import Provisioning
import Text

/// Runs shell scripts as root on the hosts of a hosts file, over ssh.
///
/// A script is an argument of ssh, so it never holds a secret: tokens and keys go through standard input.
final class RemoteShell {
    typealias Host = HostsFile.Host

    let loop = Loop()
    private let options: [String]

    /// Connections at a time.
    private static let width = 16

    init(config: String?) { options = config.map { ["-F", $0] } ?? [] }

    /// Starts a script, through sudo unless ssh logs in as root.
    func startScript(_ script: String, on host: Host, input: OwnedDescriptor? = nil, output: OwnedDescriptor? = nil)
        throws(Failure) -> ChildProgram
    {
        let asRoot = #"[ "$(id -u)" = 0 ] && exec sh -c "$0"; exec sudo -n sh -c "$0""#
        let words =
            ChildProgram.ssh + options + ["--", host.destination, "sh", "-c", asRoot.shellQuoted, script.shellQuoted]
        do throws(SystemError) { return try ChildProgram(loop, words, input: input, output: output) } catch {
            throw Failure(.unspecified, "ssh can't be started", why: "\(error)")
        }
    }

    /// Starts programs for each host, some hosts at a time, and waits for their end; after `limit` they are killed.
    func runEach(
        _ hosts: [Host], limit: Duration = .seconds(90), _ start: (Host) throws(Failure) -> ChildProgram
    ) throws(Failure) -> [(host: Host, program: ChildProgram)] {
        var all: [(host: Host, program: ChildProgram)] = []
        while all.count < hosts.count {
            for host in hosts[all.count...].prefix(Self.width) { all.append((host, try start(host))) }
            if loop.run(until: { all.allSatisfy(\.program.isDone) }, limit: limit) { continue }
            for (_, program) in all { program.sendSignal(SIGKILL) }
            _ = loop.run(until: { all.allSatisfy(\.program.isDone) })
        }
        return all
    }

    /// Like `runEach`, for programs that must succeed.
    ///
    /// - Parameter work: what the programs do, for the failure: `installing the package`.
    func requireEach(
        _ hosts: [Host], _ work: String, limit: Duration = .seconds(90), _ start: (Host) throws(Failure) -> ChildProgram
    ) throws(Failure) {
        for (host, program) in try runEach(hosts, limit: limit, start) {
            if let why = program.complaint { throw Failure(.unspecified, "\(work) failed on \(host.name)", why: why) }
        }
    }

    /// The states of those hosts that answer.
    func observeHosts(_ hosts: [Host]) throws(Failure) -> [Host: HostState] {
        let programs = try runEach(hosts) { host throws(Failure) in try startScript(HostState.script, on: host) }
        return Dictionary(
            uniqueKeysWithValues: programs.filter { $0.program.complaint == nil }.map {
                ($0.host, HostState(HostFacts($0.program.output)))
            })
    }

    /// Starts a script that reads a file of this machine.
    func startScript(_ script: String, on host: Host, reading path: String) throws(Failure) -> ChildProgram {
        let file: OwnedDescriptor
        do throws(SystemError) { file = try loop.openFile(path, append: false) } catch {
            throw Failure(.invalid, "can't \(error)")
        }
        defer { file.close() }
        return try startScript(script, on: host, input: file)
    }

    /// Calls `body` with the ends of a new pipe, and closes both afterwards.
    func withPipe<Result>(_ body: (_ read: OwnedDescriptor, _ write: OwnedDescriptor) throws(Failure) -> Result)
        throws(Failure)
        -> Result
    {
        let pipe: (read: OwnedDescriptor, write: OwnedDescriptor)
        do throws(SystemError) { pipe = try loop.openPipe() } catch { throw Failure(.unspecified, "can't \(error)") }
        defer { for end in [pipe.read, pipe.write] { end.close() } }
        return try body(pipe.read, pipe.write)
    }
}
