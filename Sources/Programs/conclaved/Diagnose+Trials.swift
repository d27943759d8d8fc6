import ContainerRunning
import Glibc
import HostAccess
import HostChecks
import Linux
import NodeAgent
import Platform
import ProcessRunning
import Supervision

import enum Model.SocketAddress

/// The checks that use the daemon's own code. Their facts replace those of the script, which has to do without it.
extension Diagnose {
    /// Longer than the limits of a trial's stages together.
    private static let patience = Duration.seconds(300)

    static func addTrials(to facts: inout HostFacts, _ options: DaemonOptions, on host: LinuxEnvironment) {
        // The run directory exists only once a daemon has started.
        let parent = (try? host.files.status(options.runDirectory)) == nil ? "/run" : options.runDirectory
        let folder = "\(parent)/conclave-diagnose-\(host.time.random())"
        // If this fails, so does each trial, with its reason.
        EngineSelfTest.makeFolder(folder, on: host)
        defer { try? host.files.removeTree(folder) }
        do throws(RunnerError) {
            facts["memory"] = try SelfTestTask.tryMount(in: "\(folder)/trial", host: host)
        } catch {
            facts["memory"] = ""
            facts["unmountable"] = "\(error)"
        }
        facts["bubblewrap"] = trySandbox(in: folder, options, on: host)
        let engine = tryEngine(in: folder, options, on: host)
        facts["engines"] = engine.name
        facts["engine-failure"] = engine.failure
    }

    private static func trySandbox(in folder: String, _ options: DaemonOptions, on host: LinuxEnvironment) -> String {
        let support = SandboxSupport(host: host, options: options.processOptions)
        var isOver = false
        support.beginSelfTests(in: "\(folder)/trial", as: options.taskUsers.range.lowerBound, patience: patience * 2) {
            isOver = true
        }
        guard host.loop.run(until: { isOver }, limit: patience) else { return "a test of the sandbox does not finish" }
        return support.isInstalled ? support.unavailable ?? "works" : ""
    }

    private static func tryEngine(in folder: String, _ options: DaemonOptions, on host: LinuxEnvironment) -> (
        name: String, failure: String
    ) {
        let sockets = options.containerOptions.searchedSockets
        let isExpected = sockets.contains { socket in
            guard sockets.count > 1, case .unix(let path) = socket else { return true }
            return unsafe access(path, F_OK) == 0
        }
        guard isExpected else { return ("", "") }
        let trial = EngineSelfTest(sockets: sockets, folder: folder, host: host)
        defer { withExtendedLifetime(trial) {} }
        var outcome: EngineSelfTest.Outcome?
        trial.runSelfTest { outcome = $0 }
        _ = host.loop.run(until: { outcome != nil }, limit: patience)
        guard let outcome else { return ("", "the engine does not answer") }
        return (outcome.engine ?? "", outcome.failure ?? "")
    }
}
