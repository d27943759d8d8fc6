import DockerJSON
import Model
import Testing
import Text
import Wire

@Test func `a task is shown with its secrets' versions and their memory protection`() {
    var shown = ShownTask()
    shown.task = StoredTask()
    shown.task?.spec = TaskSpec()
    shown.task?.spec?.program = ProgramSpec()
    var reference = SecretReference()
    reference.secretID = SecretID(high: 1, low: 2)
    reference.secretName = "db"
    shown.task?.spec?.program?.secrets = [reference]
    shown.task?.status = TaskStatus()
    shown.task?.status?.state = .running
    shown.task?.status?.containerID = "abc"
    #expect(shown.dockerJSON["Protection"] == "")
    let held = HeldVersion {
        $0.secretID = reference.secretID
        $0.version = 3
        $0.stage = .swapped
        $0.protection = .weak
    }
    shown.held = [held]
    let json = shown.dockerJSON
    #expect(json["Protection"] == "weak")
    let line = json["Secrets"]?.array?.first
    #expect(json["Secrets"]?.array?.count == 1 && line?["SecretID"] == .string(reference.secretID.description))
    #expect(["SecretName", "Version", "Stage", "Err"].map { line?[$0] } == ["db", 3, "swapped", ""])
    #expect(json["Status"]?["State"] == "running")
    #expect(json["Status"]?["ContainerStatus"]?["ContainerID"] == "abc")
}
