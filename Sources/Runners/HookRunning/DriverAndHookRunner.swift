import Bytes
import DockerJSON
import DriverContract
import Glibc
import HostAccess
import HostNetworking
import Model
import Platform
import TaskHelper
import Wire

/// Runs the hooks and drivers in one folder of a manager's host, and the shipped drivers, as a user without privileges.
package final class DriverAndHookRunner: Hooks {
    package struct Options: Hashable, Sendable {
        /// Has a folder for each hook or driver, with the programs `obtain`, `prepare`, `retire` and `check`.
        package var folder = "/etc/conclave/hooks"
        package var limit = Duration.seconds(30)

        package init() {}
    }

    static let searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    /// How often, and how far apart, the routes to a service are looked for.
    private static let routePolls = (count: 200, pause: Duration.milliseconds(50))
    /// Empty on the host: each run has a file system there that only it sees.
    static let runFolder = "/run/conclave-hook"
    /// A DNS provider may take many minutes to publish a record, and lego has its own limits.
    private static let orderLimit = Duration.seconds(7200)

    private let host: any Host
    private let options: Options
    private let user: (uid: UInt32, gid: UInt32)
    /// The user of the drivers that get the certificate authority's key.
    private let authorityUser: Result<UInt32, SystemError>
    private let networks: LinuxNetworks?
    private let fences: DriverFences?

    package init(
        host: any Host, options: Options, user: (uid: UInt32, gid: UInt32),
        authorityUser: Result<UInt32, SystemError> = .failure(
            SystemError("run the authority", detail: "it has no user")), networks: LinuxNetworks? = nil,
        fences: DriverFences? = nil
    ) {
        self.authorityUser = authorityUser
        self.networks = networks
        self.fences = fences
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

    package func checking(by name: String, isOfDriver: Bool) -> DriverTraits.Checking {
        if isOfDriver, isShipped(name) { return DriverTraits.of(name).checks }
        return HostPath.facts(of: "\(options.folder)/\(name)/check") == nil ? .never : .regularly
    }

    package func hasOwnDriver(named name: String) -> Bool { !isShipped(name) }

    package func findSupport(done: @escaping (HookSupport) -> Void) {
        let files = host.files
        let folder = options.folder
        host.work.diskJob {
            let shipped = DriverTraits.shipped.filter { _, traits in
                traits.client?.paths(in: Self.searchPath).contains { unsafe access($0, X_OK) == 0 } ?? true
            }
            let own = ((try? files.list(folder)) ?? []).filter { $0.utf8.count <= StoreLimits.nameBytes }
            // A node's description is bounded.
            let names = Set(own + shipped.keys).sorted()
            return HookSupport {
                $0.names = Array(names.prefix(32))
                $0.isPartial = names.count > 32
            }
        } done: {
            done($0)
        }
    }

    package func runHook(_ launch: HookLaunch, done: @escaping (HookEnd) -> Void) -> () -> Void {
        var launch = launch
        launch.files += HookNames.files(for: launch.hosts)
        addRegistryCertificates(to: &launch)
        var group: UInt32?
        let process = HookProcess(launch) { [fences] end in
            if let group { fences?.lower(group) }
            done(end)
        }
        awaitRoutes(to: launch.reached, tries: Self.routePolls.count) { [self] obstacle in
            if let obstacle { return process.abandonHook(HookEnd(failure: obstacle, code: .away), on: host) }
            // A host without networks has no route into one.
            guard let open = launch.openSubnets, let fences, networks?.description.unavailable.isEmpty == true else {
                guard launch.closedHosts != nil else { return startHook(launch, process) }
                let why = networks?.description.unavailable ?? "it has no networking"
                let text = "this manager has no firewall for a deployer's driver \(launch.hook): \(why)"
                return process.abandonHook(HookEnd(failure: Fault(text: text)), on: host)
            }
            let servers = launch.reached.compactMap { IPv4Address($0) }.map { Subnet($0, prefix: 32) }
            fences.raise(except: open + servers, closing: launch.closedHosts, andLoopback: launch.avoidsLoopback) {
                [self] result in
                do throws(SystemError) { group = try result.get() } catch {
                    return process.abandonHook(HookEnd(failure: "\(error)"), on: host)
                }
                startHook(launch, process, inGroup: group)
            }
        }
        return process.killHook
    }

    /// The files are numbered, since several folders may have one name.
    private func addRegistryCertificates(to launch: inout HookLaunch) {
        guard let registry = launch.registry else { return }
        let home = unsafe getenv("HOME").map { unsafe String(cString: $0) }
        let found = RegistryCertificates(of: registry, home: home) { (try? host.files.list($0)) ?? [] }
        var files = found.authorities.enumerated().map { (name: "\($0).crt", path: $1) }
        for (number, client) in found.clients.enumerated() {
            files += [("\(number).cert", client.certificate), ("\(number).key", client.key)]
        }
        for (name, path) in files {
            guard let bytes = try? host.files.read(path, limit: StoreLimits.secretBytes), !bytes.isEmpty else {
                continue
            }
            let content = SecretBox(SecretBytes(copying: bytes))
            bytes.wipe()
            launch.files.append(("secrets/\(name)", content))
            if !name.hasSuffix(".key") { launch.unmasked.append(content) }
        }
    }

    /// Without its route, a task's address would lead to whichever host has it outside the cluster.
    private func awaitRoutes(to addresses: [String], tries: Int, done: @escaping (Fault?) -> Void) {
        guard !addresses.allSatisfy({ IPv4Address($0).map { networks?.reached.contains($0) == true } == true }) else {
            return done(nil)
        }
        guard tries > 0 else {
            let own = networks?.description ?? NodeNetwork()
            let why = ([own.unavailable, own.tunnelUnavailable] + own.problems).first { !$0.isEmpty }
            return done(Fault(text: "this manager has no route to the service's tasks" + (why.map { ": \($0)" } ?? "")))
        }
        host.time.after(Self.routePolls.pause) { [self] in awaitRoutes(to: addresses, tries: tries - 1, done: done) }
    }

    private func startHook(_ launch: HookLaunch, _ process: HookProcess, inGroup group: UInt32? = nil) {
        guard !process.isKilled else { return process.abandonHook(HookEnd(failure: "it was killed"), on: host) }
        var arguments = ["conclave-hook", "hook", "directory=/"]
        // A check leaves the processor to the daemon.
        if ["check", ImageContract.program].contains(launch.program), !launch.isAwaited {
            arguments.append("background")
        }
        var environment = launch.environment + ["PATH=\(Self.searchPath)"]
        if launch.usesProxy {
            environment += NotifyContract.proxyVariables.compactMap { name in
                unsafe getenv(name).map { "\(name)=" + (unsafe String(cString: $0)) }
            }
        }
        if launch.isOfDriver || !launch.files.isEmpty || !launch.collected.isEmpty {
            let folder = Self.runFolder
            arguments += ["folder=\(folder)"] + launch.files.map { "file=\($0.content.count):\($0.path)" }
            if !launch.hosts.isEmpty { arguments.append("names") }
            arguments += launch.collected.map { "collect=\(StoreLimits.secretBytes):\($0)" }
            environment += [
                "CONCLAVE_SECRETS=\(folder)/secrets", "CONCLAVE_VALUES=\(folder)/values",
                "CONCLAVE_OUTPUT=\(folder)/output", "CONCLAVE_VALID=\(folder)/valid", "TMPDIR=\(folder)/tmp",
            ]
        }
        do {
            // A check gets no key, and talks to a server, so it does not run as the user who handles the keys.
            let getsKey = launch.isOfDriver && DriverTraits.of(launch.hook).holdsKey && launch.program != "check"
            let own = getsKey ? try authorityUser.get() : nil
            arguments += ["uid=\(own ?? user.uid)", "gid=\(own ?? group ?? user.gid)"]
            if group != nil { arguments.append("group=\(user.gid)") }
            arguments += try command(of: launch.hook, launch.program, isOfDriver: launch.isOfDriver)
            var request = SpawnRequest(
                program: try Helper.path(on: host), arguments: arguments, environment: environment)
            request.diesWithParent = true
            let isOrder = launch.isOfDriver && DriverTraits.of(launch.hook).placesOrders && isShipped(launch.hook)
            try process.startHook(request, within: isOrder ? Self.orderLimit : options.limit, on: host)
        } catch {
            process.abandonHook(HookEnd(failure: "\(error)"), on: host)
        }
    }

    /// A folder with a program `obtain` replaces the shipped driver of its name.
    private func isShipped(_ name: String) -> Bool {
        DriverTraits.of(name).holdsKey
            || DriverTraits.shipped[name] != nil && HostPath.facts(of: "\(options.folder)/\(name)/obtain") == nil
    }

    /// The helper's last arguments.
    private func command(of name: String, _ program: String, isOfDriver: Bool) throws(RunnerError) -> [String] {
        let folder = "\(options.folder)/\(name)"
        guard isOfDriver, isShipped(name) || DriverTraits.isBuiltIn(name, program: program) else {
            // A user who can change a hook learns every value that it is given.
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
