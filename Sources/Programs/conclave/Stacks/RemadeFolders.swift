import Client
import CommandLine
import Meanings
import Model
import Text
import Wire

/// Finds the tasks whose mounted folder or file was deleted and created again while they ran.
///
/// A CI job that checks out the project afresh does that to `./site`. The running task keeps seeing the deleted folder,
/// and the deploy would not replace it, since its spec is the same. So this type makes the deploy replace such tasks.
///
/// A mount that may hold data only gets a warning. A fresh `./postgres` is empty, and the running task may have the
/// only copy of the data.
struct RemadeFolders {
    private struct StaleMount {
        var mount: Mount
        var node: String
    }

    /// A node that hangs must not hold up the deploy.
    private static let patience = Duration.seconds(3)

    private let session: Session
    private var stale: [ServiceID: [StaleMount]] = [:]

    /// Asks the nodes directly, since their regular reports may not show a folder that was replaced a moment ago.
    init(among held: [Service], _ session: Session) throws(Failure) {
        self.session = session
        let mounting = held.filter { service in
            service.kind == .service && service.spec?.task?.program?.mounts.contains { $0.hostPath != nil } == true
        }
        guard !mounting.isEmpty else { return }
        let request = ListTasks { $0.services = mounting.map(\.id.description) }
        let running = try TaskCommands.listTasks(request, session).filter { shown in
            shown.task.map { $0.isActive && $0.state == .running && !$0.isStep } == true
        }
        let client = try session.client()
        let timeout = exchange(&client.timeout, with: Self.patience)
        defer { client.timeout = timeout }
        let answers = try client.usage(of: running.compactMap(\.task?.id), asking: GetUsage { $0.asksMounts = true })
        for (shown, answer) in zip(running, answers) {
            guard let task = shown.task else { continue }
            let mounts = (task.spec?.program?.mounts ?? []).filter { answer.staleMounts.contains($0.target) }
            stale[task.serviceID, default: []] += mounts.map { StaleMount(mount: $0, node: shown.nodeName) }
        }
    }

    /// Warns of the services whose tasks could not start again, for example because a mounted folder is gone.
    static func warnOfRestarts(of services: [Service], _ session: Session) {
        let request = ListObjects {
            $0.references = services.filter { $0.spec?.task?.program?.mounts.isEmpty == false }.map(\.name)
        }
        guard !request.references.isEmpty else { return }
        for shown in (try? ServiceCommands.listServices(request, session)) ?? [] {
            session.printNotes(session.causes.news(ofRestart: shown))
        }
    }

    /// If the tasks of `service` see a deleted folder, changes `spec` so that the deploy replaces them. If the folder
    /// may hold data, prints a warning instead.
    func renewTasks(of service: Service, in spec: inout ServiceSpec) {
        let paths = (spec.task?.program?.mounts ?? []).compactMap(\.hostPath)
        let found = (stale[service.id] ?? []).filter { $0.mount.hostPath.map(paths.contains) == true }
        guard let first = found.first else { return }
        var deployed = service
        deployed.spec = spec
        let data = found.filter { $0.mount.place != nil && deployed.waitsForData }
        if let mount = data.first?.mount {
            let nodes = Set(data.filter { $0.mount.target == mount.target }.map(\.node)).sorted()
            return session.printWarning(warning(about: mount, on: nodes, of: deployed))
        }
        session.printNote(
            "\(source(of: first.mount)) was made anew, so the tasks of service \(spec.name) get replaced to see it")
        spec.task?.forceUpdate = (service.spec?.task?.forceUpdate ?? 0) &+ 1
    }

    private func warning(about mount: Mount, on nodes: [String], of service: Service) -> String {
        let place = mount.place ?? ""
        let names = nodes.joined(separator: ", ").printable
        // A file needs no `volume move`. Editors replace files all the time, so the cluster does not track which one a
        // task had, and the next task simply gets the new file.
        let isFile = (try? NodeCommands.allNodes(session))?.contains { $0.facts(of: place)?.isFile == true } == true
        let needsMove = service.hasOneReplica && !isFile
        let command =
            needsMove
            ? "conclave volume move \(isDryRun ? "PATH" : place.printable.shellWord) \(names)"
            : "conclave service update --force \(service.name)"
        let caution = needsMove ? "" : ", and any new task would lose that"
        return
            "\(source(of: mount)) was made anew on \(names), and service \(service.name) still has the old one, which may "
            + "hold its data\(caution); if the new one is complete: \(command)"
    }

    /// A path may come from a variable, and a dry run shows no variable's value. So it leaves the paths out.
    private var isDryRun: Bool { session.parsed.has("dry-run") }

    private func source(of mount: Mount) -> String {
        isDryRun ? "The source of \(mount.target.printable)" : (mount.hostPath ?? "").printable
    }
}
