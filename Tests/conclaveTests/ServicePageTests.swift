import DockerJSON
import Model
import Testing
import Text
import Wire

@testable import conclave

/// The service of the captured page: an image with arguments, two secrets and a config.
private func service() throws -> Service {
    var program = ProgramSpec()
    program.arguments = ["sh", "-c", "sleep 1"]
    program.usesInit = false
    program.secrets = try FileReference.parseAll(["zz-sec", "source=zz-sec2,target=two"], kind: "secret").map(\.secret)
    program.configs = try FileReference.parseAll(["zz-conf"], kind: "config").map(\.config)
    let task = TaskSpec {
        $0.program = program
        $0.container = ContainerSpec()
        $0.container?.image = "centos:latest"
    }
    let spec = ServiceSpec {
        $0.name = "zz-svc"
        $0.replicated = ReplicatedMode()
        $0.replicated?.replicas = 1
        $0.task = task
    }
    return Service {
        $0.id = ServiceID(high: 1, low: 2)
        $0.spec = spec
    }
}

@Test func `a service's page matches Docker's`() throws {
    let page = ServicePage.text(try service().dockerJSON, now: 0)
    let expected = """

        ID:\t\t\(ServiceID(high: 1, low: 2))
        Name:\t\tzz-svc
        Service Mode:\tReplicated
         Replicas:\t1
        Placement:
        UpdateConfig:
         Parallelism:\t1
         On failure:\tpause
         Monitoring Period: 5s
         Max failure ratio: 0
         Update order:      stop-first
        RollbackConfig:
         Parallelism:\t1
         On failure:\tpause
         Monitoring Period: 5s
         Max failure ratio: 0
         Rollback order:    stop-first
        ContainerSpec:
         Image:\t\tcentos:latest
         Args:\t\tsh -c sleep 1\(" ")
         Init:\t\tfalse
        Configs:
         Target:\tzz-conf
          Source:\tzz-conf
        Secrets:
         Target:\tzz-sec
          Source:\tzz-sec
         Target:\ttwo
          Source:\tzz-sec2
        Resources:
        Endpoint Mode:\tvip


        """
    #expect(page == expected)
}

@Test func `the page shows the status of an update`() throws {
    var service = try service()
    service.updateStatus = UpdateStatus()
    service.updateStatus?.state = .completed
    service.updateStatus?.started = Timestamp(seconds: 1000)
    service.updateStatus?.completed = Timestamp(seconds: 1017)
    service.updateStatus?.message = "update completed"
    let page = ServicePage.text(service.dockerJSON, now: 1_019_000_000_000)
    #expect(
        page.contains(
            """
            UpdateStatus:
             State:\t\tcompleted
             Started:\t19 seconds ago
             Completed:\t2 seconds ago
             Message:\tupdate completed

            """))
}

@Test func `the page shows a service's optional settings`() throws {
    var service = try service()
    service.spec?.replicated = nil
    service.spec?.global = GlobalMode()
    service.spec?.labels["a"] = "b"
    service.spec?.task?.limits = Resources()
    service.spec?.task?.limits?.memoryBytes = 64 << 20
    service.spec?.task?.limits?.cpuNano = 500_000_000
    service.spec?.task?.placement = Placement()
    service.spec?.task?.placement?.constraints = ["node.role==worker"]
    service.spec?.task?.placement?.spread = ["node.labels.zone"]
    service.spec?.task?.program?.mounts = [try MountInput.parseMount("type=bind,source=/a,target=/b,ro")]
    service.spec?.task?.restart = RestartPolicy()
    service.spec?.task?.restart?.condition = .onFailure
    service.spec?.task?.restart?.maxAttempts = 3
    service.spec?.task?.program?.hostname = "{{.Node.Hostname}}"
    service.spec?.task?.program?.groups = ["adm"]
    service.spec?.task?.program?.stopSignal = "SIGRTMIN+3"
    service.spec?.task?.program?.stopGraceMilliseconds = 30_000
    service.spec?.task?.program?.terminal = true
    service.spec?.task?.program?.ulimits = [try ProgramInputs.ulimit("nofile=1:2")]
    let page = ServicePage.text(service.dockerJSON, now: 0)
    for line in [
        "RestartPolicy:\n Condition:\ton-failure\n Delay:\t\t5s\n Max attempts:\t3\nUpdateConfig:",
        " Groups:\tadm \n Hostname:\t{{.Node.Hostname}}\n Stop signal:\tSIGRTMIN+3\n Stop grace period: 30s\n TTY:\t\ttrue",
        "Ulimits:\n nofile: 1:2",
        "Service Mode:\tGlobal", "Labels:\n a=b", " Constraints:\t[node.role==worker]",
        " Preferences:   [spread=node.labels.zone]", " Limits:\n  CPU:\t\t0.5\n  Memory:\t64MiB",
        "Mounts:\n Target:\t/b\n  Source:\t/a\n  ReadOnly:\ttrue\n  Type:\t\tbind",
    ] {
        #expect(page.contains(line + "\n"), "\(line)")
    }
}

@Test func `a list shows how many tasks run, and the maximum per node`() throws {
    var shown = ShownService()
    shown.service = try service()
    shown.running = 1
    shown.desired = 3
    #expect(ServiceCommands.replicas(shown) == "1/3")
    shown.service?.spec?.task?.placement = Placement()
    shown.service?.spec?.task?.placement?.maxReplicas = 1
    #expect(ServiceCommands.replicas(shown) == "1/3 (max 1 per node)")
}
