import Bytes
import Glibc
import Model
import Platform

/// Runs the hooks and drivers in one folder of a manager's host, and the shipped drivers, as a user without privileges.
package final class HookRunner: Hooks {
    package struct Options: Hashable, Sendable {
        /// Has a folder for each hook or driver, with the programs `obtain`, `prepare` and `retire`.
        package var folder = "/etc/conclave/hooks"
        package var limit = Duration.seconds(30)

        package init() {}
    }

    /// The drivers in `conclave-driver`. A folder of the same name with a program `obtain` takes the place of one.
    private static let shipped: Set = ["vault", "openbao", "postgres", "mariadb", "mysql", "redis"]
    /// Empty on the host: each run has a file system there that only it sees.
    private static let runFolder = "/run/conclave-hook"

    private let host: any Host
    private let options: Options
    private let user: (uid: UInt32, gid: UInt32)

    package init(host: any Host, options: Options, user: (uid: UInt32, gid: UInt32)) {
        self.host = host
        self.options = options
        self.user = user
    }

    package func absence(ofDriver name: String) -> String? {
        do throws(RunnerError) {
            _ = try command(of: name, "obtain", isOfDriver: true)
            return nil
        } catch {
            return "\(error)"
        }
    }

    package func runHook(_ launch: HookLaunch, done: @escaping (HookEnd) -> Void) -> () -> Void {
        let process = HookProcess(launch, done: done)
        var arguments = ["conclave-hook", "hook", "uid=\(user.uid)", "gid=\(user.gid)", "directory=/"]
        var environment = launch.environment + ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"]
        if launch.isOfDriver || !launch.files.isEmpty {
            let folder = Self.runFolder
            arguments += ["folder=\(folder)"] + launch.files.map { "file=\($0.content.count):\($0.path)" }
            arguments += launch.collected.map { "collect=\(StoreLimits.secretBytes):\($0)" }
            environment += [
                "CONCLAVE_SECRETS=\(folder)/secrets", "CONCLAVE_VALUES=\(folder)/values",
                "CONCLAVE_OUTPUT=\(folder)/output", "TMPDIR=\(folder)/tmp",
            ]
        }
        do {
            arguments += try command(of: launch.hook, launch.program, isOfDriver: launch.isOfDriver)
            var request = SpawnRequest(
                program: try Helper.path(on: host), arguments: arguments, environment: environment)
            request.diesWithParent = true
            try process.startHook(request, within: options.limit, on: host)
        } catch {
            host.time.atEndOfTurn { done(HookEnd(failure: "\(error)")) }
        }
        return process.killHook
    }

    /// The helper's last arguments.
    private func command(of name: String, _ program: String, isOfDriver: Bool) throws(RunnerError) -> [String] {
        let folder = "\(options.folder)/\(name)"
        guard isOfDriver, Self.shipped.contains(name), HostPath.facts(of: "\(folder)/obtain") == nil else {
            // Whoever can change a hook learns every value that it is given.
            try HostPath.checkProgram("\(folder)/\(program)")
            return ["--", "\(folder)/\(program)"]
        }
        // This one is trusted as the daemon's own program is. It is mounted, since a checkout may be closed to the user.
        guard let path = HostPath.besideDaemon("conclave-driver") else {
            throw .refused("conclave-driver is not installed beside conclaved")
        }
        return ["driver=\(path)", "--", "\(Self.runFolder)/conclave-driver", name, program]
    }
}
