import Bytes
import Linux
import Meanings
import Model
import Platform
import SwarmMove
import Text
import Wire

/// A task in a Docker Swarm that holds some of its secrets, since Swarm shows values only to tasks.
///
/// Each value is read by an exec, whose output no engine logs.
struct ExportTask {
    /// A manager of the Swarm.
    let manager: DockerClient
    /// The node that runs the task.
    let node: DockerClient

    /// Marks the service and the image, so that the next import finds the leftovers of an import that was killed.
    private static let label = "conclave.import.task"
    private static let waitLimit = Duration.seconds(120)
    private static let otherNode = "another node of the Swarm, with --via ssh://NODE"

    /// Whether a service is left from an import that was killed.
    static func isOwn(_ service: SwarmService) -> Bool { service.labels[label] != nil }

    /// Starts the task, and returns the name of its container. `removeAll` must follow, also after a failure.
    func start(holding secrets: [SwarmObject], isCancelled: () -> Bool) throws(Failure) -> String {
        let name = "conclave-import-\(String(manager.loop.random(), radix: 36))"
        var words = [
            "service", "create", "--detach", "--name=\(name)", "--label=\(Self.label)", "--no-resolve-image",
            "--constraint=node.id==\(try usableNodeID())", "--restart-condition=none", "--stop-signal=SIGKILL",
            "--log-driver=none", "--read-only", "--user=65534",
        ]
        words += secrets.map { "--secret=source=\($0.name),target=\($0.id)" }
        try manager.lines(words + [try loadImage(), ExportImage.program, "linger"])
        let deadline = ContinuousClock.now + Self.waitLimit
        while true {
            let task = try manager.objects(["service", "ps", "--no-trunc", name]).first ?? .null
            let state = task["CurrentState"]?.string ?? "no task"
            let error = task["Error"]?.string ?? ""
            if state.hasPrefix("Running") { return "\(name).1.\(task["ID"]?.string ?? "")" }
            guard task["DesiredState"] != "Shutdown", .now < deadline, !isCancelled() else {
                let why = error.isEmpty ? state : error
                throw Failure(.unspecified, "Swarm did not start the task", why: why.printable, try: Self.otherNode)
            }
            pause()
        }
    }

    func value(of secret: SwarmObject, in container: String) throws(Failure) -> SecretBox {
        let path = "/run/secrets/\(secret.id)"
        let mark = Array(path.utf8)
        let words = ["container", "exec", container, ExportImage.program, "export", path]
        guard let output = try node.secretOutput(words, limit: StoreLimits.secretBytes + mark.count),
            unsafe output.borrow({ unsafe $0.suffix(mark.count).elementsEqual(mark) })
        else { throw Failure(.unspecified, "the value was cut off on its way from the task", try: "again") }
        return SecretBox(
            unsafe output.borrow {
                unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: $0.dropLast(mark.count)))
            })
    }

    /// Removes the services and images of this import and of earlier ones.
    func removeAll() throws(Failure) {
        let listing = ["ls", "--quiet", "--filter=label=\(Self.label)"]
        let services = try manager.lines(["service"] + listing)
        if !services.isEmpty { try manager.lines(["service", "rm"] + services) }
        let images = try node.lines(["image"] + listing + ["--all"])
        guard !images.isEmpty else { return }
        // A container has the labels of its image.
        let deadline = ContinuousClock.now + Self.waitLimit
        while .now < deadline, try !node.lines(["container"] + listing + ["--all"]).isEmpty { pause() }
        try node.lines(["image", "rm"] + images)
    }

    func usableNodeID() throws(Failure) -> String {
        let info = try node.objects(["info"]).first ?? .null
        let name = (info["Name"]?.string ?? "").printable
        let id = info["Swarm"]?["NodeID"]?.string ?? ""
        guard !id.isEmpty else { throw Failure(.unspecified, "\(name) is not part of a Swarm", try: Self.otherNode) }
        guard info["OSType"] == "linux", info["Architecture"]?.string == Processor.own.kernelName else {
            throw Failure(
                .unspecified, "\(name) does not run Linux on \(Processor.own.kernelName), as this program does",
                try: Self.otherNode)
        }
        let availability = try manager.objects(["node", "inspect", id]).first?["Spec"]?["Availability"]?.string ?? ""
        guard availability == "active" else {
            throw Failure(
                .unspecified, "\(name) runs no new tasks", why: "its availability is \(availability.printable)",
                try: Self.otherNode)
        }
        return id
    }

    /// Returns the image's ID: given that, Swarm asks no registry.
    private func loadImage() throws(Failure) -> String {
        let loop = node.loop
        let archive: OwnedDescriptor
        do throws(SystemError) {
            archive = try loop.openFile(try loop.sealProgram(ExportImage.archive, name: "image"), append: false)
        } catch {
            throw Failure(.unspecified, "the task's image can't be built", why: "\(error)")
        }
        defer { archive.close() }
        return try node.lines(["image", "import", "--change=LABEL \(Self.label)=true", "-"], input: archive).last ?? ""
    }

    private func pause() { _ = manager.loop.run(until: { false }, limit: .milliseconds(250)) }
}
