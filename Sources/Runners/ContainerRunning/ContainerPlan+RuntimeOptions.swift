import DockerJSON
import Model
import Platform
import Supervision
import Text
import Wire

// MARK: - The log driver, kernel settings and devices

extension ContainerPlan {
    /// The drivers that Podman has under Docker's names. Its `json-file` does the work of `local` too.
    private static let podmanDrivers = ["json-file", "local", "journald", "none"]

    /// The reason why this engine can't give the task its options; `nil`: it can be asked.
    var runtimeRefusal: String? {
        guard isForPodman else { return nil }
        let paths =
            program.mounts.flatMap { [$0.source, $0.target] }
            + ContainerLayout(launch).binds.flatMap { [$0.source, $0.target] }
        if let path = paths.first(where: { !Mount.isPlainPath($0) }) {
            return "Podman would read a part of the path \(path.printable) as options of its mount: use a path without "
                + "commas and quotes, or keep the service on nodes with Docker"
        }
        guard let driver = launch.spec.logging?.effectiveName, !Self.podmanDrivers.contains(driver) else {
            return nil
        }
        return "Podman has no log driver \(driver): use one of \(Self.podmanDrivers.joined(separator: ", ")), "
            + "or keep the service on nodes with Docker"
    }

    func addRuntimeOptions(to host: inout JSONObject) {
        if !(launch.usesEngineLogs && hasChosenLogs) { host["LogConfig"] = logConfig }
        if !program.sysctls.pairs.isEmpty { host["Sysctls"] = program.sysctls.dockerJSON }
        if program.forbidsNewPrivileges { host["SecurityOpt"] = ["no-new-privileges"] }
        if !program.devices.isEmpty { host["Devices"] = .array(program.devices.map(\.dockerJSON)) }
    }

    /// An engine's `json-file` has no bound of its own, so it gets ours unless the service sets one: two files, so that a
    /// rotation loses only half of the output. Podman keeps one file and truncates it.
    private var logConfig: JSON {
        var logging = launch.spec.logging ?? LogDriver()
        if isForPodman, logging.name == "local" { logging.name = "" }
        if logging.effectiveName == "json-file" {
            for (name, value) in [("max-size", "\(LogFile.usualBytes)"), ("max-file", "2")]
            where logging.options[name] == nil {
                logging.options[name] = value
            }
        }
        return ["Type": JSON(logging.effectiveName), "Config": logging.options.dockerJSON]
    }
}
