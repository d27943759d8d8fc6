import Bytes
import Model
import Testing
import Wire

@testable import Queries
@testable import Store
@testable import StoreSupport

/// The rules for services and the handling of their specs: SwarmKit's cases from `controlapi/service_test.go`, and
/// more.
@Suite struct ServiceTests {
    private func refusal(_ edit: (inout ServiceSpec) -> Void) -> String {
        var fixture = StoreFixture()
        _ = fixture.secret("db")
        _ = fixture.config("conf")
        var spec = fixture.spec("web", [fixture.reference("db")])
        edit(&spec)
        return fixture.service(spec).failure?.message ?? "none"
    }

    private func container(_ edit: (inout TaskSpec) -> Void) -> String {
        refusal { spec in
            spec.task?.container = ContainerSpec()
            spec.task?.container?.image = "centos:latest"
            spec.task?.program?.command = []
            edit(&spec.task!)
        }
    }

    @Test func `a service has one version of a secret`() {
        let second = { (edit: @escaping (inout SecretReference) -> Void) in
            self.refusal { spec in
                guard var other = spec.task?.program?.secrets.first else { return }
                other.target?.name = "other"
                edit(&other)
                spec.task?.program?.secrets.append(other)
            }
        }
        #expect(second { _ in } == "none")
        #expect(second { $0.version = 1 } == "a service can't have two versions of secret db")
    }

    // MARK: - Names and modes

    @Test(arguments: ["web", "a", "A9", "web-1", "web_1", "a--b", String(repeating: "a", count: 63)])
    func `a name that is a DNS label is accepted`(name: String) {
        #expect(refusal { $0.name = name } == "none")
    }

    @Test(arguments: ["-web", "web-", "_web", "web.1", "web 1", "wéb", "web/1"])
    func `a name that is not a DNS label is refused`(name: String) {
        #expect(refusal { $0.name = name } == "name must be valid as a DNS name component")
    }

    @Test func `a name is required and must not be too long`() {
        #expect(refusal { $0.name = "" } == "meta: name must be provided")
        #expect(
            refusal { $0.name = String(repeating: "a", count: 64) } == "name must be 63 characters or fewer")
    }

    @Test func `a service is either replicated or global`() {
        #expect(refusal { $0.replicated = nil } == "Unrecognized service mode")
        #expect(refusal { $0.global = GlobalMode() } == "Unrecognized service mode")
        #expect(
            refusal { spec in
                spec.replicated = nil
                spec.global = GlobalMode()
            } == "none")
        #expect(
            refusal { spec in
                spec.replicated = nil
                spec.global = GlobalMode()
                spec.task?.placement = Placement()
                spec.task?.placement?.maxReplicas = 1
            } == "replicas-max-per-node can only be used with replicated mode")
    }

    @Test func `a service's mode and name can't change`() {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        var other = fixture.spec("web")
        other.replicated = nil
        other.global = GlobalMode()
        #expect(
            fixture.update("web", other).failure == Failure(.unimplemented, "service mode change is not allowed"))
        #expect(fixture.update("web", fixture.spec("api")).failure?.message == "renaming services is not supported")
        // The Kelvin sign equals K in Swift, but not in the name index.
        _ = fixture.service(fixture.spec("K"))
        #expect(fixture.update("K", fixture.spec("\u{212A}")).failure != nil)
    }

    // MARK: - Updates

    @Test func `a rollback's failure action can't be rollback`() {
        #expect(
            refusal { spec in
                spec.rollback = UpdateConfig()
                spec.rollback?.failureAction = .rollback
            } == "the failure action of a rollback can't be rollback")
    }

    @Test func `an update keeps the previous spec and clears the last update's status`() throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        let first = try fixture.store.findService("web").spec
        try fixture.progress("web", .completed)
        #expect(fixture.update("web", fixture.spec("web", replicas: 3)).failure == nil)
        let service = try fixture.store.findService("web")
        #expect(service.previousSpec == first)
        #expect(service.updateStatus == nil)
        #expect(service.meta?.specRevision == service.meta?.revision)
    }

    @Test func `a rollback needs a previous spec`() throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        #expect(fixture.rollBack("web").failure == Failure(.conflict, "service web does not have a previous spec"))
        _ = fixture.update("web", fixture.spec("web", replicas: 3))
        #expect(fixture.rollBack("web").failure == nil)
        let service = try fixture.store.findService("web")
        #expect(service.spec?.replicated?.replicas == 1)
        #expect(service.previousSpec?.replicated?.replicas == 3)
        #expect(service.updateStatus?.state == .rollbackStarted)
        #expect(service.updateStatus?.message == "manually requested rollback")
    }

    @Test func `a rollback to a secret that was removed is refused, naming it, and changes nothing`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("old")
        _ = fixture.secret("new")
        _ = fixture.service(fixture.spec("web", [fixture.reference("old")]))
        _ = fixture.update("web", fixture.spec("web", [fixture.reference("new")]))
        #expect(fixture.removeSecret("old").failure == nil)
        let before = try fixture.store.findService("web")
        #expect(before.previousUnusable)
        let failure = fixture.rollBack("web").failure
        #expect(failure?.code == .conflict)
        #expect(failure?.message == "service web can't be rolled back")
        #expect(failure?.why == "its previous spec uses objects that have been removed: secret 'old'")
        #expect(try fixture.store.findService("web") == before)
        // And the service can still be changed.
        var labelled = fixture.spec("web", [fixture.reference("new")])
        labelled.labels["a"] = "b"
        #expect(fixture.update("web", labelled).failure == nil)
    }

    @Test func `while an update runs, the previous spec's secrets are in use`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("old")
        _ = fixture.secret("new")
        _ = fixture.service(fixture.spec("web", [fixture.reference("old")]))
        _ = fixture.update("web", fixture.spec("web", [fixture.reference("new")]))
        try fixture.progress("web", .updating)
        #expect(
            fixture.removeSecret("old").failure?.message == "secret 'old' is in use by the following service: web")
        try fixture.progress("web", .completed)
        #expect(fixture.removeSecret("old").failure == nil)
    }

    @Test func `an automatic rollback swaps the specs, unless another spec came in between`() throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        _ = fixture.update("web", fixture.spec("web", replicas: 2))
        let late = try fixture.store.findService("web").meta?.specRevision ?? .zero
        _ = fixture.update("web", fixture.spec("web", replicas: 3))
        try fixture.progress("web", .rollbackStarted, rollback: true, revision: late)
        #expect(try fixture.store.findService("web").spec?.replicated?.replicas == 3)
        #expect(try fixture.store.findService("web").updateStatus == nil)
        try fixture.progress("web", .rollbackStarted, rollback: true)
        #expect(try fixture.store.findService("web").spec?.replicated?.replicas == 2)
        #expect(try fixture.store.findService("web").previousSpec == nil)
    }

    @Test func `resending the same spec changes nothing, but retries a paused update`() throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        _ = fixture.update("web", fixture.spec("web", replicas: 2))
        let before = try fixture.store.findService("web")
        _ = fixture.update("web", fixture.spec("web", replicas: 2))
        #expect(try fixture.store.findService("web") == before)
        try fixture.progress("web", .paused)
        _ = fixture.update("web", fixture.spec("web", replicas: 2))
        let after = try fixture.store.findService("web")
        #expect(after.updateStatus == nil)
        #expect(after.previousSpec == before.previousSpec)
        #expect((after.meta?.specRevision ?? .zero) > (before.meta?.specRevision ?? .zero))
    }

    // MARK: - References

    @Test func `a reference must name an existing secret by its right name`() {
        #expect(refusal { $0.task?.program?.secrets[0].secretID = .none } == "malformed secret reference")
        #expect(refusal { $0.task?.program?.secrets[0].secretName = "" } == "malformed secret reference")
        #expect(
            refusal { $0.task?.program?.secrets[0].target = nil } == "malformed secret reference, no target provided")
        #expect(
            refusal { $0.task?.program?.secrets[0].target?.name = "" }
                == "malformed file secret reference, invalid target file name provided")
        #expect(refusal { $0.task?.program?.secrets[0].secretName = "other" } == "secret not found: other")
        #expect(
            refusal { spec in
                var second = spec.task!.program!.secrets[0]
                second.secretName = "b"
                second.target?.name = "b"
                spec.task?.program?.secrets[0].secretName = "a"
                spec.task?.program?.secrets.append(second)
            } == "secrets not found: a, b")
    }

    @Test(arguments: [("x", "/run/secrets/x"), ("x", "./x"), ("a/b", "a/b"), ("a", "a/b"), ("x", "x")])
    func `two secrets at one path are refused, however the path is written`(first: String, second: String) {
        let said = refusal { spec in
            var other = spec.task!.program!.secrets[0]
            spec.task?.program?.secrets[0].target?.name = first
            other.target?.name = second
            spec.task?.program?.secrets.append(other)
        }
        #expect(said.hasPrefix("secret references 'db' and 'db' have a conflicting target"))
    }

    @Test(arguments: [
        "../../etc/x", "/", "/run/secrets/", "/run/secrets/../x", "..data", "a/../../x", "/etc/x", "a\u{0}b",
    ])
    func `a program's targets are below its directories`(target: String) {
        let said = refusal { $0.task?.program?.secrets[0].target?.name = target }
        #expect(said.hasPrefix("invalid target"))
    }

    @Test func `in a container a target may be elsewhere, but not twice`() {
        #expect(container { $0.program?.secrets[0].target?.name = "/etc/app/key" } == "none")
        for target in ["/", "/etc/../key"] {
            let said = container { $0.program?.secrets[0].target?.name = target }
            #expect(said.hasPrefix("invalid target"), "\(target)")
        }
        let said = container { task in
            var fixture = StoreFixture()
            _ = fixture.secret("db")
            _ = fixture.config("conf")
            task.program?.secrets[0].target?.name = "/etc/key"
            var reference = ConfigReference()
            reference.configID = (try? fixture.store.findConfig("conf"))?.id ?? .none
            reference.configName = "conf"
            reference.target = FileTarget()
            reference.target?.name = "//etc/./key"
            task.program?.configs = [reference]
        }
        #expect(said.hasPrefix("secret and config references 'db' and 'conf' have a conflicting target: '/etc/key'"))
    }

    @Test func `an unknown template driver is refused when the secret is created, not when a task starts`() {
        var fixture = StoreFixture()
        let spec = SecretSpec {
            $0.name = "x"
            $0.templating = Driver()
            $0.templating?.name = "bogus"
        }
        let command = CreateSecret {
            $0.id = SecretID(high: 1, low: 1)
            $0.spec = spec
        }
        let failure = fixture.run(.createSecret(command), sealed: [1]).failure
        #expect(failure?.message == "template driver 'bogus' is not known")
    }

    @Test func `a stale update is a conflict, not an internal error; a status change makes no update stale`() throws {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("web"))
        let read = try fixture.store.findService("web").meta?.specRevision ?? .zero
        try fixture.progress("web", .completed)
        #expect(fixture.update("web", fixture.spec("web", replicas: 2), expected: read).failure == nil)
        #expect(fixture.update("web", fixture.spec("web", replicas: 3), expected: read).failure?.code == .conflict)
    }

    // MARK: - Tasks

    @Test(arguments: [
        "centos", "centos:latest", "library/centos", "localhost:5000/a/b_c:1.0", "host.example/x",
        "x@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
    ])
    func `a valid image name is accepted`(image: String) {
        #expect(container { $0.container?.image = image } == "none")
    }

    @Test(arguments: ["CENTOS", "a b", "a//b", "-a", "a:", "a:b:c", "x@sha256:short", "/a", "a/"])
    func `an invalid image name is refused`(image: String) {
        #expect(
            container { $0.container?.image = image } == "ContainerSpec: \"\(image)\" is not a valid repository/tag")
    }

    @Test func `a container needs an image, a process a command`() {
        #expect(container { $0.container?.image = "" } == "ContainerSpec: image reference must be provided")
        #expect(refusal { $0.task?.program?.command = [] } == "ProgramSpec: a command must be provided")
        #expect(refusal { $0.task?.program = nil } == "TaskSpec: missing runtime")
    }

    @Test func `settings that a host program can't have are refused, not ignored`() {
        let volume = mount(.volume, "v", "/v")
        #expect(refusal { $0.task?.program?.mounts = [volume] } == "a host program can't have a volume")
        let bind = mount(.bind, "/srv", "/srv")
        #expect(refusal { $0.task?.program?.mounts = [bind] } == "none")
        #expect(refusal { $0.task?.program?.terminal = true } == "a host program can't have a terminal")
        #expect(refusal { $0.task?.program?.capabilitiesAdded = ["ALL"] } == "a host program can't have a capability")
    }

    @Test func `processor and memory amounts have a minimum`() {
        #expect(
            refusal { spec in
                spec.task?.reservations = Resources()
                spec.task?.reservations?.cpuNano = 999_999
            } == "invalid cpu value 0.000999999: Must be at least 0.001")
        let said = refusal { spec in
            spec.task?.limits = Resources()
            spec.task?.limits?.memoryBytes = (4 << 20) - 1
        }
        #expect(said.hasSuffix("Must be at least 4MiB"))
    }

    private func mount(_ type: MountType, _ source: String, _ target: String) -> Mount {
        Mount {
            $0.type = type
            $0.source = source
            $0.target = target
        }
    }

    @Test func `mounts need absolute paths, a known type and distinct targets`() {
        func said(_ mounts: Mount...) -> String { container { $0.program?.mounts = mounts } }
        #expect(said(mount(.bind, "/a", "/x"), mount(.volume, "v", "/y"), mount(.tmpfs, "", "/z")) == "none")
        #expect(
            said(mount(.bind, "/a", "/x"), mount(.volume, "v", "//x")) == "ContainerSpec: duplicate mount point: //x")
        #expect(said(mount(.bind, "a", "/x")) == "invalid mount path, must be an absolute path: 'a'")
        #expect(said(mount(.bind, "/a", "x")) == "invalid mount target, must be an absolute path: x")
        #expect(said(mount(.bind, "/a", "/x/../y")) == "invalid mount target, must be an absolute path: /x/../y")
        #expect(said(mount(.bind, "/a", "/")) == "invalid specification: destination can't be '/'")
        #expect(said(mount(.volume, "/a", "/x")) == "invalid volume mount source: \"/a\"")
        #expect(said(mount(.tmpfs, "x", "/x")) == "invalid tmpfs mount: source must not be set")
        #expect(said(mount(.unspecified, "", "/x")) == "mount type unknown")
        #expect(said(mount(.tmpfs, "", "/run/secrets")).hasPrefix("invalid mount target /run/secrets"))
    }

    @Test func `health checks, limits, capabilities, networks and preferences must be well formed`() {
        func health(_ test: String...) -> String {
            container { task in
                task.program?.health = HealthCheck()
                task.program?.health?.test = test
            }
        }
        #expect(health("CMD", "true") == "none")
        #expect(health("CMD-SHELL", "true") == "none")
        #expect(health("NONE") == "none")
        for test in [["CMD"], ["NONE", "x"], ["true"]] {
            #expect(
                container { task in
                    task.program?.health = HealthCheck()
                    task.program?.health?.test = test
                } == "ContainerSpec: invalid healthcheck")
        }
        func ulimit(_ name: String, _ soft: Int64, _ hard: Int64) -> String {
            container { task in
                var ulimit = Ulimit()
                (ulimit.name, ulimit.soft, ulimit.hard) = (name, soft, hard)
                task.program?.ulimits = [ulimit]
            }
        }
        #expect(ulimit("nofile", 1, 2) == "none")
        #expect(ulimit("nofile", -1, -1) == "none")
        #expect(ulimit("files", 1, 2) == "invalid ulimit type: files")
        #expect(ulimit("nofile", 3, 2) == "ulimit soft limit must be less than or equal to hard limit: 3 > 2")
        #expect(container { $0.program?.capabilitiesDropped = ["CAP_FLY"] } == "invalid capability: \"CAP_FLY\"")
        #expect(container { $0.program?.capabilitiesAdded = ["CAP_NET_ADMIN", "ALL"] } == "none")
        func networks(_ names: String...) -> String {
            container { task in
                task.networks = names.map { name in
                    NetworkAttachment { $0.network = name }
                }
            }
        }
        #expect(networks("back", "front") == "none")
        #expect(networks("back", "back") == "network back is attached twice")
        #expect(networks("host", "back") == "the networks none and host can't be combined with others")
        #expect(networks("a b") == "invalid network name: 'a b'")
        #expect(
            container { task in
                task.placement = Placement()
                task.placement?.spread = ["node.role"]
            } == "invalid placement preference 'spread=node.role'")
    }

    @Test func `the directory must be absolute, the host name valid and the signal known`() {
        #expect(container { $0.program?.directory = "/srv" } == "none")
        #expect(
            container { $0.program?.directory = "srv" }
                == "the working directory 'srv' is invalid, it needs to be an absolute path")
        #expect(container { $0.program?.hostname = "db-1.example" } == "none")
        for name in ["a b", "-a", String(repeating: "a", count: 65)] {
            #expect(container { $0.program?.hostname = name } == "invalid hostname format: \(name)")
        }
        for signal in ["", "SIGINT", "usr1", "9"] { #expect(container { $0.program?.stopSignal = signal } == "none") }
        #expect(container { $0.program?.stopSignal = "SIGNOTHING" } == "Invalid signal: SIGNOTHING")
    }

    // MARK: - Constraints

    @Test func `a constraint that no node can match is refused, not waited for`() {
        func said(_ constraint: String) -> String {
            container { task in
                task.placement = Placement()
                task.placement?.constraints = [constraint]
            }
        }
        #expect(said("node.labels.zone==a") == "none")
        #expect(said("node.label.zone==a") == "no node can match the constraint 'node.label.zone==a'")
        #expect(said("node.ip==nonsense") == "no node can match the constraint 'node.ip==nonsense'")
    }

    @Test func `a running update does not count an unusable previous spec as in use`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("old")
        _ = fixture.service(fixture.spec("web", [fixture.reference("old")]))
        _ = fixture.update("web", fixture.spec("web"))
        #expect(fixture.removeSecret("old").failure == nil)
        // For example, a paused update that is retried.
        try fixture.progress("web", .updating)
        #expect(fixture.store.brokenInvariant() == nil)
    }

    @Test func `constraints are read as SwarmKit reads them`() {
        for text in ["node.name != ", "==x", "a=x", "node.labels.x", "no~de==x", "node.ip == "] {
            #expect(throws: Failure.self, "\(text)") { try Constraint(text) }
        }
        for text in ["node.labels.x==a b", " node.role == manager ", "node.id!=x.*", "engine.labels.y==a/b"] {
            #expect(throws: Never.self, "\(text)") { try Constraint(text) }
        }
    }

    @Test func `a constraint looks at addresses, roles, platforms and labels without regard to case`() throws {
        var node = Node()
        node.role = .worker
        node.spec = NodeSpec()
        node.spec?.labels["Zone"] = "East"
        node.description = NodeDescription()
        node.description?.os = "linux"
        node.description?.architecture = "x86_64"
        node.status = NodeStatus()
        node.status?.address = "172.16.5.9:33412"
        for text in [
            "node.role==Worker", "node.labels.Zone==east", "node.labels.none!=x", "node.platform.os==LINUX",
            "node.platform.arch!=arm64", "node.ip==172.16.5.9", "node.ip==172.16.0.0/12", "node.ip!=10.0.0.1",
        ] {
            #expect(try Constraint(text).matches(node), "\(text)")
        }
        for text in [
            "node.role==manager", "node.ip==172.32.0.0/12", "node.ip==nonsense", "node.bogus==x", "node.bogus!=x",
        ] {
            #expect(try !Constraint(text).matches(node), "\(text)")
        }
        node.status?.address = "[fe80::1:2]:80"
        for (text, isMatch) in [
            ("node.ip==fe80:0:0:0:0:0:1:2", true), ("node.ip==fe80::/10", true), ("node.ip==fe80::1:3", false),
            ("node.ip==fe80::1::2", false), ("node.ip==172.16.5.9", false),
        ] {
            #expect(try Constraint(text).matches(node) == isMatch, "\(text)")
        }
    }
}
