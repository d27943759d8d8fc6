import CommandLine
import Foundation
import TestSupport

/// Hosts on which commands are run as root, numbered from 1.
protocol Hosts {
    /// Runs a line of bash; its standard error also goes to `output`.
    func run(_ host: Int, _ line: String, input: String?) throws -> Finished
}

extension Hosts {
    @discardableResult
    func run(_ host: Int, _ line: String) throws -> Finished { try run(host, line, input: nil) }

    /// Runs a line that must succeed, and returns its output.
    @discardableResult
    func must(_ host: Int, _ line: String, input: String? = nil) throws -> String {
        let finished = try run(host, line, input: input)
        guard finished.code == 0 else { throw TestFailure("host\(host)$ \(line)\n\(finished.all)") }
        return finished.output
    }

    /// Waits until a line succeeds.
    func waitFor(_ host: Int, _ line: String) throws {
        if try !eventually(within: 60, { try run(host, line).code == 0 }) { try must(host, line) }
    }
}

/// Debian hosts with systemd and sshd, and without Swift or Conclave: `Tools/Fixtures/hosts`. Host 0 is the operator's machine,
/// with this build's `conclave`. The home folder of each has the packages.
final class BootedHosts: Hosts {
    private let base = "/var/tmp/conclave-test-booted-\(UUID().uuidString.prefix(8))"
    private static let tool = Repository.root.appending(path: "Tools/Fixtures/hosts").path

    /// Unless `asBuilt`, the first revision is a copy that differs only in its compression, and unpacks faster.
    /// `withDependencies` saves installing what the package depends on, in tests whose subject is not the installation.
    init(_ count: Int, asBuilt: Bool = false, withDependencies: Bool = false) throws {
        do {
            try control("start", "\(count)", options: withDependencies ? ["--with-dependencies"] : [])
            let packages = try Packages.folder()
            let first = "\(packages)/\(asBuilt ? "" : "repacked/")\(Packages.name(revision: 1))"
            try must(0, "cp \(first) \(packages)/\(Packages.name(revision: 2)) .")
            try must(0, "for n in $(seq \(count)); do tar -c *.deb | \(Self.tool) on . $n tar -x; done")
        } catch {
            tearDown()
            throw error
        }
    }

    /// Runs `Tools/Fixtures/hosts VERB FOLDER ARGUMENT OPTION...`.
    func control(_ verb: String, _ argument: String, options: [String] = []) throws {
        let finished = try IntegrationTests.run(Self.tool, [verb, base, argument] + options)
        guard finished.code == 0 else { throw TestFailure("hosts \(verb): \(finished.all)") }
    }

    func run(_ host: Int, _ line: String, input: String?) throws -> Finished {
        try start(host, line, input: input).wait()
    }

    func start(_ host: Int, _ line: String, input: String? = nil) throws -> Running {
        let path = host == 0 ? "PATH=\(productsFolder.path):$PATH; " : ""
        return try Running(
            Self.tool, ["on", base, "\(host)", "timeout", "\(scaled(300))", "bash", "-c", "exec 2>&1; \(path)\(line)"],
            input: input.map { Data($0.utf8) })
    }

    func tearDown() { _ = try? IntegrationTests.run(Self.tool, ["stop", base]) }
}

/// This build as `Tools/package` packs it, in two revisions.
enum Packages {
    static let architecture = (try? run("/usr/bin/dpkg", ["--print-architecture"]).lines.first) ?? ""

    static func name(revision: Int) -> String { "conclave_\(programVersion)-\(revision)_\(architecture).deb" }

    /// Packs once for each build, whichever process asks first.
    static func folder() throws -> String {
        let folder = productsFolder.appending(path: "packages").path
        let finished = try run(Repository.root.appending(path: "Tools/Testing/pack").path, [])
        guard finished.code == 0 else { throw TestFailure("the packages can't be made: \(finished.all)") }
        return folder
    }
}
