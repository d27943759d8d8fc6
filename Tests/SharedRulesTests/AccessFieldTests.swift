import Bytes
import Model
import SharedRules
import Store
import TestSupport
import Testing
import Wire

@testable import RequestSupport

/// What a deployer may put into a spec.
@Suite struct AccessFieldTests {
    /// Every field that a user without `admin` can send: those before the bar are free, and `Rights` and `StackBounds` look
    /// at the others. A field that is added to the protocol must be decided on, and then listed.
    private static let classes = [
        "Request": "id known timeout_ms | stale actor via digest page caller task",
        "GetStatus": "local | checks_images", "WatchEvents": "since until |", "ListObjects": "| references filters",
        "Filter": "| key values",
        "ListTasks": "nodes filters | services references secret config grants", "DeleteObject": "force | reference",
        "LogIn": "note | proof user key invitation",
        "PutSecret": "value | spec change", "PutConfig": "data | spec change", "PutService": "| spec",
        "PutNetwork": "| spec",
        "ReplaceSecret": "expected labels_added | reference value labels_removed change keep hook driver rotation",
        "ReplaceConfig": "expected keep labels_added labels_removed | reference data change",
        "ReplaceService": "expected | reference spec replicas rollback restart",
        "PutPiece": "| deployment secret config service set network",
        "DeployStack": "pieces prune rollout origin spared | deployment stack set",
        "StackOrigin": "folder is_folder_given notes creatable_sources |", "RollBackStack": "rollout | stack",
        "SteerStack": "action | stack", "ChangeRollout": "| reference action",
        "PreviewChange": "| secret config service stack",
        "ChangeVolume": "node accepts_empty | volume",
        "ServiceSpec":
            "replicated global update rollback job dns_round_robin links | aliases name labels task dependencies",
        "Dependency": "awaits_completion | service",
        "TaskSpec": "limits reservations restart placement force_update on_partition memory is_attached"
            + " | program container networks ports logging grant docker_api",
        "ContainerSpec": "image lookup unpinned never_pulls | labels registry",
        "ProgramSpec":
            "command arguments environment variable_templates directory stop_signal stop_grace_ms terminal"
            + " open_input read_only init health reaction capabilities_dropped hosts dns shm_bytes"
            + " forbids_new_privileges cpu_shares cpu_set"
            + " | hostname ulimits user groups secrets configs mounts devices capabilities_added sysctls oom_score_adjustment",
        "SecretReference": "target version reaction | secret_id secret_name",
        "ConfigReference": "target version reaction | config_id config_name",
        "NetworkAttachment": "links | aliases network",
        "Mount":
            "target no_copy size_bytes mode volume_labels | type source read_only propagation volume_driver volume_options",
        "PortConfig": "target udp host_mode address name | published", "LogDriver": "| name options",
        "Device": "| source target permissions", "GrantSpec": "| hold nodes defaults",
        "SecretSpec": "keep templating | name labels driver hook rotation",
        "ConfigSpec": "keep templating | name labels",
        "Driver": "| name options", "RotationSpec": "schedule rollout | seeds hook_options members",
        "VersionChange":
            "note expires recipe rollback version rollout force retire rotate checks retires_old trial is_from_file | along next_rotation",
        "SourceVersion":
            "version previous attempt returning trial next templates named accepted guarded | secret_id config_id",
        "ValueGuard": "created era is_renewable is_data_key |",
        "AcceptedKeys": "coming former |",
        "NetworkSpec": "internal attachable options | name labels driver subnet",
        "FileTarget": "name uid gid mode variable |", "Reaction": "verify signal command restart timeout_ms silent |",
        "HealthCheck": "test interval_ms timeout_ms retries start_period_ms start_interval_ms |",
        "Ulimit": "name soft hard |",
        "DNSConfig": "servers search options |", "VariableTemplate": "name named |",
        "Resources": "cpu_nano memory_bytes pids |",
        "RestartPolicy": "condition delay_ms max_attempts window_ms |",
        "Placement": "constraints spread max_replicas |",
        "ReplicatedMode": "replicas |", "GlobalMode": "|",
        "UpdateConfig": "parallelism delay_ms failure_action monitor_ms max_failure_ratio order |",
        "JobSpec": "max_concurrent schedule time_zone skip_running from_labels is_one_off |",
        "RolloutSpec": "pace canary overlap_ms stage rollback tries_seeds | retires_untold leaked",
        "ExecStart":
            "command environment directory terminal input rows columns detached attaches tool_arguments "
            + "| task user task_id actor caller tool",
        "GetLastOutput": "| task task_id actor",
        "LogsStart": "follow tail since | reference is_of_stack known task_id actor is_masked",
        "GetUsage": "asks_tag asks_mounts | task task_id actor tag image_digest",
        "LogsPosition": "next time | task_id", "Actor": "| kind uid gid host name user_id key_id",
    ]

    private static let onlyForAdministrators: Set = [
        "init_cluster", "join_cluster", "leave_cluster", "restore_cluster", "unlock_node", "claim_folder",
        "get_join_token",
        "change_node", "delete_node", "declare_lost", "change_cluster", "get_unlock_key", "read_audit", "create_backup",
        "note_backup",
        "convert_network", "list_grants", "delete_grant", "list_users", "change_user", "change_allowances",
        "list_readers",
    ]

    @Test func `every field that a user can send has a class`() {
        let schemas = Dictionary(
            uniqueKeysWithValues: MessageRegistry.messages.map { ($0.messageName, MessageSchema($0)) })
        var (ahead, seen) = (["Request", "ExecStart", "LogsStart", "GetUsage", "GetLastOutput"], Set<String>())
        while let name = ahead.popLast() {
            guard seen.insert(name).inserted, let schema = schemas[name] else { continue }
            let fields = schema.fields.filter { name != "Request" || !Self.onlyForAdministrators.contains($0.name) }
            let listed = Set(Self.classes[name, default: ""].split { " |".contains($0) }.map(String.init))
            #expect(Set(fields.filter { $0.label != .oneof("operation") }.map(\.name)) == listed, "\(name)")
            for field in fields { if case .message(let inner) = field.type { ahead.append(inner) } }
        }
        #expect(seen == Set(Self.classes.keys))
    }

    @Test func `a deployer of all stacks is refused exactly the requests of administrators`() throws {
        let team = try Team()
        try team.addUser("all", Permit(.deploy))
        var refused: Set<String> = []
        for field in MessageSchema(Request.self).fields where field.label == .oneof("operation") {
            let tag = field.number << 3 | 2
            let operation = try #require(try Request.decode([UInt8(tag & 0x7f) | 0x80, UInt8(tag >> 7), 0]).operation)
            let failure = team.refusal(operation, as: "all")
            if failure?.why == "that needs the role admin" || failure?.message.contains("node itself") == true {
                refused.insert(field.name)
            }
        }
        #expect(refused == Self.onlyForAdministrators)
    }

    @Test func `a field or an enum's value of a later version is refused`() throws {
        let team = try Team()
        let field = Team.spec {
            $0.task?.program?.mounts = [Mount(.tmpfs, "") { $0.unknown = UnknownFields(raw: [0xf8, 1, 1]) }]
        }
        for spec in [field, Team.spec { $0.task?.memory = MemoryDemand(rawValue: 9) }] {
            #expect(team.refusal(.service(spec))?.why.contains("does not know") == true)
        }
    }

    // MARK: - Each restriction

    struct Restriction: CustomTestStringConvertible, Sendable {
        let flags: String
        let edit: @Sendable (inout TaskSpec) -> Void
        var testDescription: String { flags }

        init(_ flags: String, _ edit: @escaping @Sendable (inout TaskSpec) -> Void) {
            (self.flags, self.edit) = (flags, edit)
        }
        init(_ flags: String, _ mount: Mount) { self.init(flags) { $0.program?.mounts = [mount] } }
        init(_ flags: String, network: String) {
            self.init(flags) { $0.networks = [NetworkAttachment { $0.network = network }] }
        }

        static func onHost(_ edit: @escaping @Sendable (inout TaskSpec) -> Void) -> Restriction {
            Restriction("--host-programs --root") { task in
                (task.container, task.program) = (nil, ProgramSpec { $0.command = ["/bin/true"] })
                edit(&task)
            }
        }
    }

    private static let restrictions: [Restriction] = [
        Restriction("--secret mail_key") { $0.program?.secrets = [.named("mail_key")] },
        Restriction("--secret mail_key") { $0.container?.registry = SecretReference { $0.secretName = "mail_key" } },
        Restriction("--config mail_conf") { $0.program?.configs = [.named("mail_conf")] },
        Restriction("--network mail_net", network: "mail_net"), Restriction("--network bridge", network: "bridge"),
        Restriction("--network bridge") { $0.networks = [] }, Restriction("--root", network: "host"),
        Restriction("--port 443") { $0.ports = [PortConfig { ($0.target, $0.published) = (80, 443) }] },
        Restriction("--volume mail_data", Mount(.volume, "mail_data")),
        Restriction("--volume 'mail_*'", Mount(.volume, "mail_{{.Task.Slot}}")),
        Restriction("--volume 'sho*'", Mount(.volume, #"sho{{if eq .Node.Hostname "node"}}p{{end}}_x"#)),
        Restriction("--root", Mount(.volume, "{{.Node.Hostname}}")),
        Restriction("--root", Mount(.volume, "shop_data") { $0.volumeDriver = "conclave" }),
        Restriction(
            "--root", Mount(.volume, "shop_data") { $0.volumeOptions = ["device": "/", "o": "bind", "type": "none"] }),
        Restriction("--bind /srv/x", Mount(.bind, "/srv//x/")),
        Restriction("--bind /srv/x:ro", Mount(.bind, "/srv/x") { $0.readOnly = true }),
        Restriction("--bind '/srv/{{.Task.Slot}}'", Mount(.bind, "/srv/{{.Task.Slot}}")),
        Restriction("--root", Mount(.bind, "/etc/ssl/certs") { $0.readOnly = true }),
        Restriction("--root", Mount(.bind, "/")), Restriction("--root", Mount(.bind, "/var")),
        Restriction("--root", Mount(.bind, "/etc/localtime")),
        Restriction("--root", Mount(.bind, "/srv/../etc")),
        Restriction("--root", Mount(.bind, "/srv/{{.Service.Name}}")),
        Restriction("--root", Mount(.bind, "/var/run/docker.sock")),
        Restriction("--bind /srv/x --root", Mount(.bind, "/srv/x") { $0.propagation = "rshared" }),
        Restriction("--root", Mount(.volume, "") { $0.target = "/h,volume-opt=device=/" }),
        Restriction("--root", Mount(.tmpfs, "") { $0.target = "/{{.Node.Hostname}}" }),
        Restriction("--root", Mount(.bind, "/srv/x,bind-propagation=shared")),
        Restriction("--root") { $0.program?.ulimits = [Ulimit { ($0.name, $0.soft, $0.hard) = ("rtprio", 0, 99) }] },
        Restriction("--root") { $0.program?.ulimits = [Ulimit { ($0.name, $0.soft, $0.hard) = ("nice", 0, -1) }] },
        Restriction("--volume 'mail_data*'", Mount(.volume, #"mail_data {{- ""}}"#)),
        Restriction("--discover --root") {
            let disguised = Mount(.bind, #"/{{if ""}}/../run/docker.sock/{{end}}etc/.."#)
            ($0.dockerAPI, $0.program) = (.discover, ProgramSpec { $0.mounts = [disguised] })
        },
        Restriction("--discover") {
            ($0.dockerAPI, $0.program) = (.discover, ProgramSpec { $0.mounts = [Mount(.bind, "/run/docker.sock")] })
        },
        Restriction("--root") {
            ($0.dockerAPI, $0.program) = (.engine, ProgramSpec { $0.mounts = [Mount(.bind, "/run/docker.sock")] })
        },
        Restriction("--root") { $0.program?.devices = [Device { $0.source = "/dev/sda" }] },
        Restriction("--root") { $0.program?.capabilitiesAdded = ["CAP_SYS_ADMIN"] },
        Restriction("--root") { $0.program?.capabilitiesAdded = ["ALL"] },
        Restriction("--root") { $0.program?.sysctls = ["kernel.shmmax": "1"] },
        Restriction("--root") { $0.program?.oomScoreAdjustment = -1 },
        Restriction("--root") { $0.logging = LogDriver { $0.name = "syslog" } },
        Restriction("--root") { $0.logging = LogDriver { ($0.name, $0.options) = ("journald", ["env": "KEY"]) } },
        Restriction("--root") { $0.logging = LogDriver { $0.options = ["path": "/etc/cron.d/x"] } },
        Restriction("--root") { $0.container?.labels = [StackLabel.dockerNamespace: "mail"] },
        Restriction("--root") { $0.container?.labels = ["com.docker.swarm.service.name": "mail_web"] },
        Restriction("--host-programs") {
            ($0.container, $0.program) = (nil, ProgramSpec { $0.command = ["/bin/true"] })
        },
        .onHost { $0.networks = [] }, .onHost { $0.program?.user = "0" }, .onHost { $0.program?.groups = ["0"] },
        .onHost { $0.program?.capabilitiesAdded = ["CAP_DAC_OVERRIDE"] },
    ]

    @Test(arguments: restrictions)
    func `a restricted field is refused in every way of sending it, with the allowance that would admit it`(
        _ one: Restriction
    ) throws {
        let team = try Team()
        func spec(_ name: String) -> ServiceSpec { Team.spec(name) { one.edit(&$0.task!) } }
        let before = team.store.allServices
        let preview = PreviewChange {
            $0.service = ReplaceService { ($0.reference, $0.spec) = ("shop_web", spec("shop_web")) }
        }
        let refusals = [
            team.refusal(.service(spec("shop_new"))), team.refusal(.update(spec("shop_web"))),
            team.refusal(.previewChange(preview)),
            team.deploy([.service(spec("shop_new"))]),
        ]
        let missing = StackBounds(of: "shop", in: team.store).missing(for: spec("shop_new"))
        #expect(missing.flags == one.flags)
        for refusal in refusals {
            #expect(refusal?.code == .denied)
            guard one.flags.hasSuffix("--root") else {
                let creations = [
                    "--secret mail_key": "conclave secret create mail_key FILE (unless it exists), then ",
                    "--config mail_conf": "conclave config create mail_conf FILE (unless it exists), then ",
                ]
                let commands = creations[one.flags, default: ""] + "conclave stack allow shop \(one.flags)"
                #expect(refusal?.advice == "ask an administrator to run: \(commands)")
                continue
            }
            #expect(
                refusal?.why.contains("needs --root for ") == true
                    && refusal?.why.contains("root on every node") == true)
            #expect(
                refusal?.advice == "ask an administrator to run: conclave stack allow shop --root"
                    || refusal?.advice.hasPrefix("nothing short of --root admits it as it is, so change it: in service")
                        == true
            )
        }
        #expect(team.store.allServices == before)
        for allowance in missing { try team.allow("shop", allowance) }
        #expect(team.refusal(.service(spec("shop_new")))?.code != .denied)
    }

    @Test func `an ordinary service needs no allowance`() throws {
        let spec = Team.spec {
            $0.task?.program?.mounts = [Mount(.volume, "{{.Service.Name}}-{{.Task.Slot}}")]
            $0.task?.program?.capabilitiesAdded = ["CAP_NET_BIND_SERVICE", "CAP_CHOWN"]
            $0.task?.program?.sysctls = ["net.core.somaxconn": "1024"]
            $0.task?.program?.user = "0"
            $0.task?.ports = [PortConfig { $0.target = 80 }]
            $0.task?.logging = LogDriver { $0.options = ["max-size": "1m"] }
        }
        #expect(try Team().refusal(.service(spec)) == nil)
    }

    @Test func `drivers, hooks, seeds, subnets and local networks need their allowances`() throws {
        let team = try Team()
        let login = Operation.secret("shop_login", in: "shop") {
            ($0.driver, $0.rotation) = (
                Driver { $0.name = "postgres" }, RotationSpec { $0.seeds = ["password": "mail_key"] }
            )
        }
        let cases: [(Operation, String)] = [
            (login, "--driver postgres --secret mail_key"),
            (.network("shop_own", in: "shop") { $0.subnet = "10.9.0.0/24" }, "--subnet 10.9.0.0/24"),
            (.network("shop_own", in: "shop") { $0.driver = "bridge" }, "--network bridge"),
        ]
        for (operation, flags) in cases {
            #expect(team.refusal(operation)?.advice.hasSuffix("allow shop \(flags)") == true)
            #expect(team.deploy([operation])?.advice.hasSuffix("allow shop \(flags)") == true)
        }
        #expect(
            team.refusal(.replaceSecret(ReplaceSecret { ($0.reference, $0.hook) = ("shop_key", "h") }))?.advice
                .hasSuffix("--driver h") == true)
    }

    @Test func `a volume with the stack's prefix needs an allowance if it is another's, or leads elsewhere`() throws {
        let team = try Team()
        try team.must(
            .service(Team.spec("backup", in: "") { $0.task?.program?.mounts = [Mount(.volume, "shop_shared")] }))
        let description = NodeDescription { $0.volumes = NodeVolumes { $0.remote = ["shop_root"] } }
        team.bench.manager.commit(
            .observeNodes(
                ObserveNodes { $0.nodes = [NodeObservation { ($0.id, $0.description) = (.w4, description) }] }))
        for source in ["shop_shared", "shop_root", "shop_{{.Node.Hostname}}"] {
            #expect(
                team.refusal(.service(Team.spec { $0.task?.program?.mounts = [Mount(.volume, source)] }))?.code
                    == .denied)
        }
    }

    /// From level 12 on, nodes check the links in such a path.
    @Test(arguments: [11, FeatureLevel.own])
    func `no path is allowed in the system's folders, or below a writable one that no node checks`(level: UInt32) throws
    {
        let team = try Team(level: level)
        try team.allow(
            "mail", Allowance(.bind, "/srv/mail"), Allowance(.bind, "/srv/open:ro"),
            Allowance(.bind, "/srv/s/{{.Task.Slot}}"))
        let nested = ["/srv/mail/in:ro", "/srv", "/srv/s/1/x"]
        for path in level < 12 ? [] : nested { try team.allow("shop", Allowance(.bind, path)) }
        for path in (level < 12 ? nested : []) + ["/etc/ssl:ro", "/", "srv", "/srv/a/../mail/x"] {
            #expect(throws: Failure.self, "\(path)") { try team.allow("shop", Allowance(.bind, path)) }
        }
        try team.allow(
            "shop", Allowance(.bind, "/srv/open/x"), Allowance(.bind, "/srv/mailbox"), Allowance(.bind, "/srv:ro"))
    }

    @Test func `a user's words can't add a command to the advice that an administrator pastes`() throws {
        let spec = Team.spec { $0.task?.program?.mounts = [Mount(.bind, "/srv/a'\u{301}; reboot")] }
        #expect(try Team().refusal(.service(spec))?.advice.hasSuffix("--bind '/srv/a'\\''\u{301}; reboot'") == true)
    }
}
