import Compose
import Model
import Testing
import Wire

// Every key that Swarm takes works, changes nothing, or gets one note.

@Test(arguments: [
    "build: .", "cgroup_parent: a", "cgroupns_mode: host",
    "domainname: a", "ipc: host",
    "mac_address: a", "network_mode: 'service:a'", "pid: host", "privileged: true", "security_opt: [a]",
    "userns_mode: host", "command: []", "entrypoint: ''", "networks: {default: {ipv4_address: 10.0.0.2}}",
    "devices: [nvidia.com/gpu=all]",
])
func `a key that Swarm ignores changes nothing, and gets a note`(key: String) {
    let read = ReadStack(service: key)
    #expect(read.service == ReadStack(service: "tty: false").service)
    #expect(read.says("services.web.\(key.prefix { $0 != ":" })", "ignored, as in Swarm"), "\(read.said)")
}

@Test func `a key gets one note, however many services have it`() {
    let services = (1...8).map { "s\($0): {image: app, privileged: true}" }.joined(separator: ", ")
    #expect(ReadStack("services: {\(services)}").says("services.s1.privileged", "services.s6 and 2 more)"))
}

@Test func `the settings of the kernel and the engine reach the spec`() {
    let read = ReadStack(
        service: """
            logging: {driver: local, options: {max-file: 3}}, sysctls: [net.core.somaxconn=1024], shm_size: 1g, \
            oom_score_adj: -500, devices: [/dev/a, '/dev/b:r', '/dev/c:/dev/d:rw', {source: /dev/e, target: /dev/f}]
            """)
    #expect(read.task.logging == LogDriver { ($0.name, $0.options) = ("local", ["max-file": "3"]) })
    #expect(read.program.sysctls == ["net.core.somaxconn": "1024"] && read.said.isEmpty)
    #expect(read.program.shmBytes == 1 << 30 && read.program.oomScoreAdjustment == -500)
    let devices = read.program.devices.map { "\($0.source):\($0.target):\($0.permissions)" }
    #expect(devices == ["/dev/a::", "/dev/b::r", "/dev/c:/dev/d:rw", "/dev/e:/dev/f:"])
    #expect(ReadStack(service: "oom_score_adj: 1001").says("from -1000 to 1000"))
    #expect(ReadStack(service: "devices: ['/dev/a:/dev/b:x']").says("must be SOURCE:TARGET:PERMISSIONS"))
}

@Test func `a later file's log driver does not get the options of an earlier one`() {
    let base = "services: {web: {image: app, logging: {driver: local, options: {a: b}}}}"
    #expect(
        ReadStack(base, "services: {web: {logging: {driver: none}}}").task.logging == LogDriver { $0.name = "none" })
    #expect(ReadStack(base, "services: {web: {logging: {options: {c: d}}}}").task.logging?.options.count == 2)
}

@Test func `spellings that Swarm takes become those that the store takes`() {
    let read = ReadStack(
        service: """
            cap_add: [net_admin], ulimits: {noFile: 5}, environment: {A: yes, B: Off}, volumes: ['~/a:/b:ro,Z'], \
            deploy: {mode: global, rollback_config: {failure_action: rollback}, update_config: {order: ''}, \
            placement: {max_replicas_per_node: 1, preferences: [spread: node.id, spread: Node.Labels.Zone]}}
            """, variables: ["HOME": "/home/a"])
    #expect(read.program.capabilitiesAdded == ["NET_ADMIN"] && read.program.ulimits.map(\.name) == ["nofile"])
    #expect(read.program.environment == ["A=yes", "B=Off"])
    #expect(read.program.mounts.map(\.source) == ["/home/a/a"] && read.program.mounts.map(\.readOnly) == [true])
    #expect(read.service.rollback?.failureAction == .pause)
    #expect(read.task.placement == Placement { $0.spread = ["node.labels.Zone"] })
    #expect(read.said.count == 5, "\(read.said)")
}

@Test func `a job is restarted only if it fails`() {
    let job = ReadStack(service: "restart: always, deploy: {mode: replicated-job, replicas: 3}")
    #expect(job.service.job == JobSpec { $0.maxConcurrent = 3 } && job.service.replicated?.replicas == 3)
    #expect(job.task.restart?.condition == .onFailure)
    let global = ReadStack(service: "deploy: {mode: global-job, restart_policy: {condition: none}}")
    #expect(global.service.job == JobSpec() && global.service.global != nil && global.service.replicated == nil)
    #expect(global.task.restart?.condition == RestartCondition.none)
}

@Test func `a schedule makes a service a job`() {
    let keys = "x-conclave-schedule: '@daily', x-conclave-time-zone: Europe/Berlin, x-conclave-skip-running: true"
    let job = ReadStack(service: keys).service.job
    #expect(job?.schedule == "@daily" && job?.timeZone == "Europe/Berlin" && job?.skipsWhileRunning == true)
    #expect(ReadStack(service: keys + ", deploy: {mode: global}").says("must be replicated-job or global-job"))
    #expect(ReadStack(service: "x-conclave-time-zone: UTC").says("needs x-conclave-schedule"))
}
