import CommandLine
import Meanings
import Model
import Text

extension Session {
    /// The exit code when something is still to be done, or would change.
    static let changesPending: Int32 = 10

    /// Asks for a new or an earlier version, or only for its preview; reports the rollout, or watches it.
    ///
    /// - Parameter hasContent: `false`: only settings change.
    func changeVersion(of name: String, by request: PreviewChange, hasContent: Bool = true) throws(Failure) -> Int32 {
        guard !parsed.has("dry-run") else { return try showPreview(request) }
        let kind = request.secret == nil ? "config" : "secret"
        let reply = try askDaemon(
            request.secret.map { .replaceSecret($0) } ?? .replaceConfig(request.config ?? ReplaceConfig()))
        try awaitSeedTry(after: reply)
        // A script that follows the rollout reads nothing but JSON.
        if !parsed.has("wait") { print(name) }
        guard hasContent else { return 0 }
        return try reportRollout(reply, of: "version \(reply.version)", kind: kind, name: name)
    }

    /// Reports what happens to the versions that a request has stored; with `--wait`, follows their rollout.
    func reportRollout(_ reply: Reply, of versions: String, kind: String, name: String) throws(Failure) -> Int32 {
        if reply.unchanged { printNote("\(versions): unchanged; the same content creates no new version") }
        guard reply.rolloutID != .none else {
            if !reply.unchanged { printNote("\(versions): no task uses it yet") }
            return 0
        }
        if parsed.has("wait") { return try RolloutWatch.followRollout(reply.rolloutID, self) }
        if parsed.has("stage") {
            printNote("\(versions): staged; start its rollout with: conclave \(kind) rollout resume \(name)")
        } else if !reply.unchanged {
            printNote(
                "\(versions): running tasks get it in place, or by a restart if it is a variable; where a service has no on-change, a program that read the file at its start keeps the old value"
            )
            printNote("follow it with: conclave \(kind) rollout inspect --wait \(name)")
        }
        return 0
    }

    /// Shows what a change would do.
    ///
    /// - Parameter fields: the lines below an object, such as `service shop_web`.
    /// - Returns: the exit code: 10 if anything would change.
    func showPreview(_ request: PreviewChange, fields: [String: [String]] = [:]) throws(Failure) -> Int32 {
        guard case .preview(let preview)? = try askDaemon(.previewChange(request)).result else { throw .unexpected }
        guard !preview.objects.isEmpty else {
            printNote("Nothing would change")
            return 0
        }
        let objects = preview.objects.ordered(key: \.name) { $0.after.map { String($0.prefix { $0 != " " }) } }
        for object in objects {
            print(
                "\(object.kind) \(object.name): \(object.action)"
                    + (object.after.isEmpty ? "" : ", once " + object.after.joined(separator: " and ")))
            for line in fields["\(object.kind) \(object.name)"] ?? [] { print("    " + line) }
        }
        var table = Table(["BATCH", "SERVICE", "TASK", "NODE", "ACTION"])
        for task in preview.tasks {
            table.append([
                task.batch == 0 ? "-" : "\(task.batch)", task.service, task.task, task.node, task.action.printable,
            ])
        }
        if !preview.tasks.isEmpty {
            print("")
            printTable(table, [.ordinary, .name, .name, .name, .below])
        }
        let unlisted = preview.taskCount - min(preview.taskCount, UInt64(preview.tasks.count))
        if unlisted > 0 { print("and \(unlisted) more tasks") }
        printNote("Nothing was changed (--dry-run)")
        return Self.changesPending
    }

    /// The limit of a wait that has none unless `--timeout` is given.
    func openEndedTimeout() throws(Failure) -> Duration {
        try parsed.isGiven("timeout") ? duration("timeout") ?? .zero : .seconds(Int32.max)
    }
}
