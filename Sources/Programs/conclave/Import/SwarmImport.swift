import Bytes
import CommandLine
import Glibc
import Linux
import Meanings
import Model
import Platform
import SwarmMove
import Text
import Wire

/// Copies the secrets and configs of a Swarm.
final class SwarmImport {
    private let session: Session
    private let task: ExportTask
    /// Selects the objects of a move; `nil`: all are copied, and nothing moves.
    private let isMoved: ((SwarmObject) -> Bool)?
    /// The objects, such as `secret db`, whose other content in the cluster `--force` has accepted.
    private(set) var differing: Set<String> = []
    /// The objects that the cluster already has, by kind and by lowercase name.
    private var present: [SwarmObject.Kind: [String: (labels: StringMap, templating: Driver?)]] = [:]
    private var counts = (copied: 0, kept: 0, failed: 0)
    private var isInterrupted = false

    /// Each secret is a mount of the task, and a word of the command that starts it.
    private static let secretsPerTask = 200
    /// This many configs of the maximum size fit into the output that is collected from a program.
    private static let objectsPerInspection = 10

    init(_ session: Session, moving isMoved: ((SwarmObject) -> Bool)? = nil) {
        self.session = session
        self.isMoved = isMoved
        let loop = Loop()
        let from = session.parsed.text("from")
        task = ExportTask(
            manager: DockerClient(loop: loop, host: from),
            node: DockerClient(loop: loop, host: session.parsed.text("via") ?? from))
    }

    /// Returns the exit code.
    func copyAll() throws(Failure) -> Int32 {
        let objects = try findUncopied()
        // That is only advice, so a caller who may not list the nodes can still copy.
        if !session.parsed.isGiven("filter") { try? listNodeLabels() }
        guard session.parsed.has("dry-run") else { return try copyObjects(objects) }
        showPlan(objects)
        session.printNote("Nothing was changed (--dry-run)")
        return !objects.isEmpty ? Session.changesPending : hasFailed ? 1 : 0
    }

    var hasFailed: Bool { counts.failed > 0 }

    /// Reports the objects that need not or can't be copied, and returns the others.
    func findUncopied() throws(Failure) -> [SwarmObject] {
        try readCluster()
        return try (readSwarm(.config) + readSwarm(.secret)).filter { isMoved?($0) != false }.filter(needsCopy)
    }

    /// - Throws: if the task that reads the secrets among these objects could not run.
    func checkExport(of objects: [SwarmObject]) throws(Failure) {
        if objects.contains(where: { $0.kind == .secret }) { _ = try task.usableNodeID() }
    }

    /// Returns the exit code.
    func copyObjects(_ objects: [SwarmObject]) throws(Failure) -> Int32 {
        let handlers = heededSignals(SIGINT, SIGTERM, SIGHUP).compactMap { signal in
            try? task.manager.loop.onSignal(signal) { self.isInterrupted = true }
        }
        defer { for handler in handlers { handler.cancel() } }
        try task.removeAll()
        for config in objects where config.kind == .config { try copy(config, readingFrom: nil) }
        for batch in objects.filter({ $0.kind == .secret }).batches(of: Self.secretsPerTask) where !isInterrupted {
            do throws(Failure) { try copySecrets(batch) } catch {
                try removeTask()
                throw error
            }
            try removeTask()
        }
        session.printNote("\(counts.copied) copied, \(counts.kept) already there, \(counts.failed) not copied")
        if isInterrupted { session.printNote("Interrupted; the same command copies the rest") }
        return isInterrupted ? 130 : hasFailed ? 1 : 0
    }

    // MARK: - What there is

    private func readCluster() throws(Failure) {
        guard case .secrets(let secrets)? = try session.askDaemon(.listSecrets(ListObjects())).result,
            case .configs(let configs)? = try session.askDaemon(.listConfigs(ListObjects())).result
        else { throw .unexpected }
        for spec in secrets.secrets.compactMap({ $0.secret?.spec }) {
            present[.secret, default: [:]][spec.name.lowercased()] = (spec.labels, spec.templating)
        }
        for spec in configs.configs.compactMap({ $0.config?.spec }) {
            present[.config, default: [:]][spec.name.lowercased()] = (spec.labels, spec.templating)
        }
    }

    private func readSwarm(_ kind: SwarmObject.Kind) throws(Failure) -> [SwarmObject] {
        let filters = session.parsed.list("filter").map { "--filter=\($0)" }
        var objects: [SwarmObject] = []
        do throws(Failure) {
            let ids = try task.manager.lines([kind.rawValue, "ls", "--quiet"] + filters)
            for batch in ids.batches(of: Self.objectsPerInspection) {
                objects += try task.manager.objects([kind.rawValue, "inspect"] + batch).map { SwarmObject(kind, $0) }
            }
        } catch {
            throw error.why.contains("filter")
                ? error : error.advising("on a manager of the Swarm, or with --from ssh://MANAGER", on: .unspecified)
        }
        return objects.sorted { $0.name < $1.name }
    }

    /// Stacks that are moved by hand need the labels too. A label can start or stop tasks, so none is copied unasked.
    private func listNodeLabels() throws(Failure) {
        let nodes = try NodeCommands.allNodes(session)
        for theirs in try SwarmAPI(task.manager).readNodes() {
            let own = nodes.first { $0.name.lowercased() == theirs.hostname.lowercased() }?.spec?.labels
            let options = theirs.labels.pairs.filter { own?[$0.key] == nil }.map {
                "--label-add \("\($0.key)=\($0.value)".shellWord) "
            }
            guard !options.isEmpty else { continue }
            session.printNote(
                "Labels of nodes are not copied; to add Swarm's: conclave node update \(options.joined())\(theirs.hostname.shellWord)"
            )
        }
    }

    private func presentLabels(of object: SwarmObject) -> StringMap? {
        present[object.kind]?[object.name.lowercased()]?.labels
    }

    /// Reports an object that need not or can't be copied.
    private func needsCopy(_ object: SwarmObject) -> Bool {
        let labels = presentLabels(of: object)
        if labels?[SwarmObject.originLabel] == object.id, isMoved == nil {
            // The copy may have been rotated since, and the old value must not come back. A move must know, though.
            reportKept(object, "copied earlier")
        } else if let obstacle = object.obstacle {
            if labels == nil {
                reportFailed(object, obstacle)
            } else {
                reportKept(object, "exists, and can't be compared")
            }
        } else {
            return true
        }
        return false
    }

    /// Whether the cluster has an object of that name.
    func exists(_ object: SwarmObject) -> Bool { presentLabels(of: object) != nil }

    func showPlan(_ objects: [SwarmObject]) {
        for object in objects { report(object, exists(object) ? "exists, and would be compared" : "would be copied") }
    }

    // MARK: - Copying

    private func copySecrets(_ secrets: [SwarmObject]) throws(Failure) {
        let container: String
        do throws(Failure) { container = try task.start(holding: secrets) { isInterrupted } } catch {
            for secret in secrets { report(secret, "not copied") }
            counts.failed += secrets.count
            if !isInterrupted { session.reportFailure(error) }
            return
        }
        for secret in secrets { try copy(secret, readingFrom: container) }
    }

    private func removeTask() throws(Failure) {
        do throws(Failure) { try task.removeAll() } catch {
            throw Failure(
                error.code, "the import's service or image is still in the Swarm",
                why: "\(error.message): \(error.why)",
                try: "the same command again, which removes them")
        }
    }

    /// - Throws: only if the cluster does not answer, since every further object would wait for it too.
    private func copy(_ object: SwarmObject, readingFrom container: String?) throws(Failure) {
        guard !isInterrupted else { return }
        do throws(Failure) {
            var value: SecretBox?
            if let container { value = try task.value(of: object, in: container) }
            guard !exists(object) else { return try compare(object, value) }
            _ = try session.askDaemon(object.creation(with: value))
            counts.copied += 1
            report(object, "copied")
        } catch {
            reportFailed(object, error)
            guard !error.leavesOutcomeUnknown, ![.notLeader, .locked].contains(error.code) else {
                throw Failure(
                    error.code, "the import has stopped", try: "the same command again, which copies the rest")
            }
        }
    }

    /// Handles an object whose name is taken. An existing object with the same content is marked as its copy.
    private func compare(_ object: SwarmObject, _ value: SecretBox?) throws(Failure) {
        guard present[object.kind]?[object.name.lowercased()]?.templating == object.templating else {
            throw Failure(
                .conflict, "the cluster has a \(object.kind) of that name, and only one of the two is a template",
                try: "remove the cluster's, and import again")
        }
        var change = object.replacement(with: value)
        guard case .preview(let preview)? = try session.askDaemon(.previewChange(change)).result else {
            throw .unexpected
        }
        let isSame = preview.objects.isEmpty
        guard isSame || session.parsed.has("update") else {
            if session.parsed.has("force") {
                differing.insert(object.key)
                return reportKept(object, "keeps the cluster's content, which is not Swarm's")
            }
            throw Failure(
                .conflict, "the cluster has a \(object.kind) of that name with other content",
                try: isMoved == nil
                    ? "--update --filter id=\(object.id), to roll out Swarm's content as a new version"
                    : "--update, to roll out Swarm's content; or --force, to give the services the cluster's")
        }
        change.secret?.labelsAdded[SwarmObject.originLabel] = object.id
        change.config?.labelsAdded[SwarmObject.originLabel] = object.id
        if isSame {
            change.secret?.value = nil
            change.config?.data = Bytes()
        }
        let reply = try session.askDaemon(
            change.secret.map { .replaceSecret($0) } ?? .replaceConfig(change.config ?? ReplaceConfig()))
        guard !isSame else { return reportKept(object, "exists with the same content") }
        counts.copied += 1
        report(object, "copied as version \(reply.version)")
    }

    // MARK: - Reporting

    private func report(_ object: SwarmObject, _ result: String) {
        session.print("\(object.key): \(result)")
    }

    private func reportKept(_ object: SwarmObject, _ reason: String) {
        counts.kept += 1
        report(object, reason)
    }

    private func reportFailed(_ object: SwarmObject, _ failure: Failure) {
        counts.failed += 1
        let why = failure.why.isEmpty ? failure.message : "\(failure.message): \(failure.why)"
        session.reportFailure(
            Failure(
                failure.code, "\(object.kind) \(object.name.printable) was not copied", why: why, try: failure.advice))
    }
}

extension Array {
    fileprivate func batches(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }
}
