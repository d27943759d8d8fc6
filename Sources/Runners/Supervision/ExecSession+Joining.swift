import DockerJSON
import HostAccess
import Platform

extension ExecSession.Entry {
    /// The way into a container or a unit, with the rights of its main process: `Helper/join.h`.
    package init(joining process: any ProcessHandle, view: [(source: String, target: String)]) throws(RunnerError) {
        let members = try CgroupMembership.filesToJoin(process.pid)
        self.init(
            words: ["join", "proc=/proc/\(process.pid)"] + members.map { "member=\($0)" }, process: process,
            environment: [], view: view)
    }

    package mutating func takeSettings(of container: ContainerState) {
        directory = container.directory.hasPrefix("/") ? container.directory : "/\(container.directory)"
        environment = container.environment
        // An engine adds these when it starts a program, and does not list them.
        addMissing([
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOSTNAME=\(container.hostname)",
        ])
    }

    /// Adds each `NAME=value` whose name the environment lacks.
    package mutating func addMissing(_ variables: [String]) {
        for word in variables where !environment.contains(where: { $0.hasPrefix(word.prefix { $0 != "=" } + "=") }) {
            environment.append(word)
        }
    }
}
