import Bytes
import DockerJSON
import Model
import Testing
import Text
import Wire

@Suite struct ObjectTests {
    @Test func `a service is shown with Docker's names, and its durations in nanoseconds`() throws {
        let task = TaskSpec {
            $0.container = ContainerSpec()
            $0.container?.image = "nginx"
            $0.program = ProgramSpec()
            $0.program?.arguments = ["-v"]
            $0.restart = RestartPolicy()
            $0.restart?.condition = .onFailure
            $0.restart?.windowMilliseconds = 1500
        }
        var service = Service()
        service.spec = ServiceSpec()
        service.spec?.name = "web"
        service.spec?.task = task
        service.updateStatus = UpdateStatus()
        service.updateStatus?.state = .rollbackStarted

        let json = service.dockerJSON
        #expect(json.object?.keys == ["ID", "Version", "CreatedAt", "UpdatedAt", "Spec", "UpdateStatus", "Endpoint"])
        #expect(json["UpdateStatus"] == ["State": "rollback_started", "StartedAt": "", "Message": ""])
        #expect(json["Spec"]?["Name"] == "web")
        let template = try #require(json["Spec"]?["TaskTemplate"])
        #expect(template["ContainerSpec"]?["Image"] == "nginx")
        #expect(template["ContainerSpec"]?["Args"] == ["-v"])
        #expect(template["RestartPolicy"]?["Condition"] == "on-failure")
        #expect(template["RestartPolicy"]?["Window"] == 1_500_000_000)
    }

    @Test func `a secret is shown with its labels and the tasks that hold it`() {
        var shown = ShownSecret()
        shown.secret = Secret()
        shown.secret?.spec = SecretSpec()
        shown.secret?.spec?.name = "db"
        shown.secret?.spec?.labels = ["tier": "back"]
        shown.holding = 1
        shown.using = 2
        #expect(shown.dockerJSON["Spec"] == ["Name": "db", "Labels": ["tier": "back"]])
        #expect(shown.dockerJSON["HeldBy"] == ["Current": 1, "Tasks": 2])
    }

    @Test func `a config is shown with its data in base64`() {
        var shown = ShownConfig()
        shown.config = Config()
        shown.config?.data = Bytes(utf8: "abc")
        shown.services = ["web"]
        #expect(shown.dockerJSON["Spec"] == ["Name": "", "Labels": [:], "Data": "YWJj"])
        #expect(shown.dockerJSON["Services"] == ["web"])
    }

    @Test func `only a manager is shown with a manager's status`() {
        var shown = ShownNode()
        shown.node = Node()
        shown.node?.role = .worker
        #expect(shown.dockerJSON["Spec"] == ["Labels": [:], "Role": "worker", "Availability": "active"])
        #expect(shown.dockerJSON["Status"]?["State"] == "unknown")
        #expect(shown.dockerJSON.object?.keys.contains("ManagerStatus") == false)
        shown.node?.role = .manager
        shown.leader = true
        #expect(shown.dockerJSON["ManagerStatus"]?["Reachability"] == "reachable")
    }

    @Test func `an event names its actor, or else the cluster`() {
        var event = ClusterEvent()
        event.type = "secret"
        #expect(event.dockerJSON["Type"] == "secret")
        #expect(event.dockerJSON["ID"] == "")
        #expect(event.dockerJSON["Actor"] == "cluster")
        var actor = Model.Actor()
        actor.kind = .local
        actor.host = "m1"
        event.actor = actor
        #expect(event.dockerJSON["Actor"] == "uid:0@m1")
    }
}
