import DockerJSON
import Model
import Testing
import Text
import Wire

/// Objects are equal only if their members have the same order, so these tests hold the order too.
@Suite struct SpecWriterTests {
    @Test func `inspect shows every option`() throws {
        #expect(fullSpec.dockerJSON == (try JSON.read(inspectText)))
    }

    @Test func `an address is written without leading zeros, which Docker 29 refuses`() {
        var spec = fullSpec
        spec.task?.program?.dns?.servers = ["010.000.0.0002"]
        spec.task?.program?.hosts = ["010.0.0.1 db", "fd00::01 six", "host-gateway host"]
        #expect(SpecWriter.api().serviceJSON(spec).text.contains(#""Nameservers":["10.0.0.2"]"#))
        #expect(spec.task?.program?.engineHostsJSON == ["db:10.0.0.1", "six:fd00::01", "host:host-gateway"])
    }

    @Test func `the API shows every option that Swarm has`() throws {
        #expect(SpecWriter.api().serviceJSON(fullSpec) == (try JSON.read(apiText)))
    }

    /// Fails for a new option until `fullSpec` sets it, after which the tests above ask for its JSON.
    @Test func `the full spec sets every option`() {
        #expect(Self.unsetFields(of: fullSpec) == ["global", "dependencies", "aliases", "links"])
        #expect(Self.unsetFields(of: fullTask) == ["grant", "isAttached"])
        #expect(Self.unsetFields(of: fullProgram) == ["variableTemplates"])
    }

    @Test func `inspect shows empty members and defaults, and the API omits them`() {
        let shown = TaskSpec().dockerJSON["ProgramSpec"]
        #expect(shown?["Args"] == [])
        #expect(shown?["StopSignal"] == "SIGTERM")
        #expect(
            SpecWriter.api().taskJSON(TaskSpec()) == [
                "ContainerSpec": ["Image": JSON(ImageName.hostProgram), "DNSConfig": [:], "Isolation": "default"],
                "Resources": [:], "Placement": [:], "ForceUpdate": 0,
            ])
    }

    private static func unsetFields<Part: Message>(of part: Part) -> [String] {
        zip(Mirror(reflecting: part).children, Mirror(reflecting: Part()).children)
            .filter { "\($0.value)" == "\($1.value)" }.compactMap { $0.0.label }
            .map { String($0.trimmingPrefix("_")) }.filter { $0 != "unknown" }
    }
}

// MARK: - A spec with every option

private let fullSpec = ServiceSpec { spec in
    (spec.name, spec.labels, spec.task, spec.usesDNSRoundRobin) = ("web", ["tier": "front"], fullTask, true)
    spec.replicated = ReplicatedMode { $0.replicas = 3 }
    spec.job = JobSpec {
        ($0.maxConcurrent, $0.schedule, $0.timeZone, $0.skipsWhileRunning) = (2, "@daily", "CET", true)
    }
    spec.update = UpdateConfig {
        ($0.parallelism, $0.delayMilliseconds, $0.monitorMilliseconds) = (2, 1, 2)
        ($0.failureAction, $0.maxFailureRatio, $0.order) = (.rollback, 0.5, .startFirst)
    }
    spec.rollback = spec.update
    spec.rollback?.failureAction = .continue
}

private let fullTask = TaskSpec { task in
    (task.program, task.forceUpdate, task.onPartition, task.memory) = (fullProgram, 4, .stop, .preferred)
    task.dockerAPI = .discover
    task.container = ContainerSpec { ($0.image, $0.labels) = ("nginx:1", ["role": "proxy"]) }
    task.networks = [NetworkAttachment { ($0.network, $0.aliases) = ("front", ["www"]) }]
    task.limits = Resources { ($0.cpuNano, $0.memoryBytes, $0.pids) = (20, 21, 22) }
    task.reservations = Resources { ($0.cpuNano, $0.memoryBytes) = (10, 11) }
    task.restart = RestartPolicy {
        ($0.condition, $0.delayMilliseconds, $0.maxAttempts, $0.windowMilliseconds) = (.onFailure, 3, 5, 4)
    }
    task.placement = Placement {
        ($0.constraints, $0.spread, $0.maxReplicas) = (["node.role==worker"], ["node.labels.a"], 1)
    }
    task.logging = LogDriver { ($0.name, $0.options) = ("local", ["max-file": "2"]) }
    task.ports = [
        PortConfig {
            ($0.name, $0.target, $0.published, $0.address) = ("dns", 53, 5353, "127.0.0.1")
            ($0.isUDP, $0.isHostMode) = (true, true)
        }
    ]
}

private let fullProgram = ProgramSpec { program in
    (program.command, program.arguments, program.environment) = (["nginx"], ["-q"], ["A=1"])
    (program.directory, program.user, program.groups, program.hostname) = ("/srv", "www", ["adm"], "proxy")
    (program.stopSignal, program.stopGraceMilliseconds, program.hosts) = ("SIGQUIT", 5, ["10.0.0.1 db"])
    (program.terminal, program.openInput, program.readOnly, program.usesInit) = (true, true, true, true)
    (program.capabilitiesAdded, program.capabilitiesDropped) = (["CAP_CHOWN"], ["CAP_KILL"])
    (program.sysctls, program.shmBytes, program.oomScoreAdjustment) = (["net.core.somaxconn": "9"], 64, -5)
    (program.forbidsNewPrivileges, program.cpuShares, program.cpuSet) = (true, 512, "0-1")
    program.reaction = Reaction { ($0.signal, $0.verify, $0.timeoutMilliseconds) = ("SIGHUP", ["check"], 1000) }
    program.ulimits = [Ulimit { ($0.name, $0.soft, $0.hard) = ("nofile", 1, 2) }]
    program.dns = DNSConfig { ($0.servers, $0.search, $0.options) = (["10.0.0.2"], ["lan"], ["ndots:1"]) }
    program.devices = [Device { ($0.source, $0.target, $0.permissions) = ("/dev/a", "/dev/b", "r") }]
    program.health = HealthCheck {
        ($0.test, $0.retries, $0.intervalMilliseconds, $0.timeoutMilliseconds) = (["CMD", "true"], 2, 6, 7)
        ($0.startPeriodMilliseconds, $0.startIntervalMilliseconds) = (8, 9)
    }
    program.mounts = [
        Mount { ($0.type, $0.source, $0.target, $0.readOnly, $0.propagation) = (.bind, "/a", "/b", true, "rslave") },
        Mount {
            ($0.type, $0.source, $0.target, $0.noCopy) = (.volume, "data", "/c", true)
            ($0.volumeDriver, $0.volumeOptions, $0.volumeLabels) = ("nfs", ["o": "ro"], ["kept": "yes"])
        },
        Mount { ($0.type, $0.target, $0.sizeBytes, $0.mode) = (.tmpfs, "/d", 32, 0o700) },
    ]
    let file = FileTarget { ($0.name, $0.uid, $0.gid, $0.mode) = ("/etc/key", "1", "2", 0o440) }
    program.secrets = [
        SecretReference { ($0.secretName, $0.target, $0.version, $0.reaction) = ("key", file, 2, program.reaction) },
        SecretReference { ($0.secretName, $0.target) = ("token", FileTarget(variable: "TOKEN")) },
    ]
    program.configs = [ConfigReference { ($0.configName, $0.target) = ("site", FileTarget { $0.name = "site" }) }]
}

// MARK: - Its JSON

private let inspectText = """
    {
      "Name": "web", "Labels": {"tier": "front"},
      "TaskTemplate": {
        "ContainerSpec": {
          "Command": ["nginx"], "Args": ["-q"], "Env": ["A=1"], "Dir": "/srv", "User": "www", "Groups": ["adm"],
          "Hostname": "proxy", "Hosts": ["10.0.0.1 db"], "StopSignal": "SIGQUIT", "StopGracePeriod": 5000000,
          "TTY": true, "OpenStdin": true, "ReadOnly": true, "CapabilityAdd": ["CAP_CHOWN"],
          "CapabilityDrop": ["CAP_KILL"], "Init": true,
          "Healthcheck": {
            "Test": ["CMD", "true"], "Interval": 6000000, "Timeout": 7000000, "Retries": 2, "StartPeriod": 8000000,
            "StartInterval": 9000000
          },
          "Mounts": [
            {
              "Type": "bind", "Source": "/a", "Target": "/b", "ReadOnly": true,
              "BindOptions": {"Propagation": "rslave"}
            },
            {
              "Type": "volume", "Source": "data", "Target": "/c", "ReadOnly": false,
              "VolumeOptions": {
                "NoCopy": true, "Labels": {"kept": "yes"}, "DriverConfig": {"Name": "nfs", "Options": {"o": "ro"}}
              }
            },
            {
              "Type": "tmpfs", "Source": "", "Target": "/d", "ReadOnly": false,
              "TmpfsOptions": {"SizeBytes": 32, "Mode": 448}
            }
          ],
          "Ulimits": [{"Name": "nofile", "Soft": 1, "Hard": 2}],
          "Secrets": [
            {
              "File": {"Name": "/etc/key", "UID": "1", "GID": "2", "Mode": 288},
              "SecretID": "0000000000000000000000000", "SecretName": "key", "Version": 2,
              "OnChange": "signal:SIGHUP", "Verify": ["check"], "Timeout": 1000000000
            },
            {
              "Env": {"Name": "TOKEN"}, "SecretID": "0000000000000000000000000", "SecretName": "token",
              "Version": 0, "OnChange": "restart", "Verify": ["check"], "Timeout": 1000000000
            }
          ],
          "Configs": [
            {
              "File": {"Name": "site", "UID": "", "GID": "", "Mode": 0}, "ConfigID": "0000000000000000000000000",
              "ConfigName": "site", "Version": 0
            }
          ],
          "DNSConfig": {"Nameservers": ["10.0.0.2"], "Search": ["lan"], "Options": ["ndots:1"]},
          "Sysctls": {"net.core.somaxconn": "9"},
          "Devices": [{"PathOnHost": "/dev/a", "PathInContainer": "/dev/b", "CgroupPermissions": "r"}],
          "ShmSize": 64, "OomScoreAdj": -5,
          "Reaction": {"OnChange": "signal:SIGHUP", "Verify": ["check"], "Timeout": 1000000000}, "Image": "nginx:1",
          "Labels": {"role": "proxy"}, "NoNewPrivileges": true, "CpuShares": 512, "CpusetCpus": "0-1"
        },
        "Resources": {
          "Limits": {"NanoCPUs": 20, "MemoryBytes": 21, "Pids": 22},
          "Reservations": {"NanoCPUs": 10, "MemoryBytes": 11, "Pids": 0}
        },
        "RestartPolicy": {"Condition": "on-failure", "Delay": 3000000, "MaxAttempts": 5, "Window": 4000000},
        "Placement": {
          "Constraints": ["node.role==worker"], "Preferences": [{"Spread": {"SpreadDescriptor": "node.labels.a"}}],
          "MaxReplicas": 1
        },
        "Networks": [{"Target": "front", "Aliases": ["www"]}],
        "LogDriver": {"Name": "local", "Options": {"max-file": "2"}}, "ForceUpdate": 4, "OnPartition": "stop",
        "DockerAPI": "discover", "SecretMemory": "preferred"
      },
      "Mode": {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 3}},
      "UpdateConfig": {
        "Parallelism": 2, "Delay": 1000000, "FailureAction": "rollback", "Monitor": 2000000, "MaxFailureRatio": 0.5,
        "Order": "start-first"
      },
      "RollbackConfig": {
        "Parallelism": 2, "Delay": 1000000, "FailureAction": "continue", "Monitor": 2000000, "MaxFailureRatio": 0.5,
        "Order": "start-first"
      },
      "EndpointSpec": {
        "Mode": "dnsrr",
        "Ports": [
          {
            "Name": "dns", "Protocol": "udp", "TargetPort": 53, "PublishedPort": 5353, "PublishMode": "host",
            "HostIP": "127.0.0.1"
          }
        ]
      },
      "Schedule": {"Cron": "@daily", "TimeZone": "CET", "SkipRunning": true}
    }
    """

private let apiText = """
    {
      "Name": "web", "Labels": {"tier": "front"},
      "TaskTemplate": {
        "ContainerSpec": {
          "Image": "nginx:1", "Labels": {"role": "proxy"}, "Command": ["nginx"], "Args": ["-q"],
          "Hostname": "proxy", "Env": ["A=1"], "Dir": "/srv", "User": "www", "Groups": ["adm"], "Init": true,
          "StopSignal": "SIGQUIT", "TTY": true, "OpenStdin": true, "ReadOnly": true,
          "Mounts": [
            {
              "Type": "bind", "Source": "/a", "Target": "/b", "ReadOnly": true,
              "BindOptions": {"Propagation": "rslave"}
            },
            {
              "Type": "volume", "Source": "data", "Target": "/c",
              "VolumeOptions": {
                "NoCopy": true, "Labels": {"kept": "yes"}, "DriverConfig": {"Name": "nfs", "Options": {"o": "ro"}}
              }
            },
            {"Type": "tmpfs", "Target": "/d", "TmpfsOptions": {"SizeBytes": 32, "Mode": 448}}
          ],
          "StopGracePeriod": 5000000,
          "Healthcheck": {
            "Test": ["CMD", "true"], "Interval": 6000000, "Timeout": 7000000, "StartPeriod": 8000000,
            "StartInterval": 9000000, "Retries": 2
          },
          "Hosts": ["10.0.0.1 db"],
          "DNSConfig": {"Nameservers": ["10.0.0.2"], "Search": ["lan"], "Options": ["ndots:1"]},
          "Secrets": [
            {
              "File": {"Name": "/etc/key", "UID": "1", "GID": "2", "Mode": 288},
              "SecretID": "0000000000000000000000000", "SecretName": "key"
            }
          ],
          "Configs": [
            {
              "File": {"Name": "/run/configs/site", "UID": "0", "GID": "0", "Mode": 292},
              "ConfigID": "0000000000000000000000000", "ConfigName": "site"
            }
          ],
          "Isolation": "default", "Sysctls": {"net.core.somaxconn": "9"}, "CapabilityAdd": ["CAP_CHOWN"],
          "CapabilityDrop": ["CAP_KILL"], "Ulimits": [{"Name": "nofile", "Soft": 1, "Hard": 2}], "OomScoreAdj": -5
        },
        "Resources": {
          "Limits": {"NanoCPUs": 20, "MemoryBytes": 21, "Pids": 22},
          "Reservations": {"NanoCPUs": 10, "MemoryBytes": 11}
        },
        "RestartPolicy": {"Condition": "on-failure", "Delay": 3000000, "MaxAttempts": 5, "Window": 4000000},
        "Placement": {
          "Constraints": ["node.role==worker"], "Preferences": [{"Spread": {"SpreadDescriptor": "node.labels.a"}}],
          "MaxReplicas": 1
        },
        "Networks": [{"Target": "front", "Aliases": ["www"]}],
        "LogDriver": {"Name": "local", "Options": {"max-file": "2"}}, "ForceUpdate": 4, "Runtime": "container"
      },
      "Mode": {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 3}},
      "UpdateConfig": {
        "Parallelism": 2, "Delay": 1000000, "FailureAction": "rollback", "Monitor": 2000000, "MaxFailureRatio": 0.5,
        "Order": "start-first"
      },
      "RollbackConfig": {
        "Parallelism": 2, "Delay": 1000000, "FailureAction": "continue", "Monitor": 2000000, "MaxFailureRatio": 0.5,
        "Order": "start-first"
      },
      "EndpointSpec": {
        "Mode": "dnsrr",
        "Ports": [
          {"Name": "dns", "Protocol": "udp", "TargetPort": 53, "PublishedPort": 5353, "PublishMode": "host"}
        ]
      }
    }
    """
