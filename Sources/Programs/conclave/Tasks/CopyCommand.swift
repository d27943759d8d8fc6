import Bytes
import Client
import CommandLine
import Linux
import Meanings
import Model
import Platform
import TaskHelper
import Text
import Wire

/// `conclave cp`. The helper packs at one end and unpacks at the other, so both ends follow the same rules.
enum CopyCommand {
    static let command: Verb = Verb(
        "cp", "Copy a file or a folder to or from a task",
        discussion: """
            Copy a file or a folder to or from a running task, on any node. The image needs no program for that.

            One of the two paths is written as TASK:PATH, where TASK is a task, or a service with one task. If the \
            destination is a folder, the source is copied into it; a source that ends in "/." copies only its contents. \
            A link is followed if you name it, and copied as a link if it is inside a folder.

            You need the same rights as for exec. In the task, cp reads and writes as the user of the task's first \
            process. Copies get their source's mode, less the umask, and hard links become separate files. New files \
            belong to whoever writes them. A file is replaced only once its copy is whole.

            A file that is itself a mount, or is in a folder that you may not write to, can only be overwritten. cp \
            first receives all of it into temporary space, and refuses if there is no room for that second copy. With \
            --in-place, such a file is overwritten as the copy arrives, so an \
            interruption leaves only a part of it.
            """,
        examples: [
            Example("conclave cp shop_db:/tmp/dump.sql .", "Fetch a file"),
            Example("conclave cp ./uploads/. web.1:/srv/uploads", "Copy a folder's contents into a task"),
        ],
        flags: [
            .boolean("follow-link", "L", "Follow the source if it is a link, as cp always does"),
            .boolean("in-place", nil, "Overwrite a mounted file without a second copy; an interruption damages it"),
            .boolean("quiet", "q", "Print only errors and warnings, as cp always does"),
        ], refused: ["archive": "files belong to the user who writes them"],
        arguments: ["SOURCE", "DESTINATION"].map { Argument($0, offering: [.files]) }
    ) { session throws(Failure) in
        let source = try CopyPath(session.parsed.arguments[0])
        let target = try CopyPath(session.parsed.arguments[1])
        guard (source.task == nil) != (target.task == nil) else {
            throw Failure(
                .invalid, "exactly one of the two paths must be in a task",
                try: "write that one as TASK:PATH, and begin a local path that has a colon with ./")
        }
        try session.client().refuseOldCluster()
        try copy(from: source, to: target, session)
        return 0
    }

    /// The exit code of the helper's `unpack` when a file has no room for its second copy.
    private static let noRoom: Int32 = 4

    private static func copy(from source: CopyPath, to target: CopyPath, _ session: Session) throws(Failure) {
        let pack = (tool: ExecTool.pack, arguments: [source.path])
        let unpack = (tool: ExecTool.unpack, arguments: [target.path, source.name])
        let isIntoTask = source.task == nil
        let here = isIntoTask ? pack : unpack
        let there = isIntoTask ? unpack : pack
        var start = ExecStart {
            $0.task = source.task ?? target.task ?? ""
            $0.input = isIntoTask
        }
        start.tool = there.tool
        start.toolArguments = there.arguments
        let client = try session.client()
        let remote = ToolMessages()
        let local: LocalTool
        do throws(SystemError) {
            local = try LocalTool(here.tool, here.arguments, isInPlace: session.parsed.has("in-place"), client.loop)
        } catch {
            throw Failure(.unspecified, "cp can't start its helper", why: "\(error)")
        }
        var ends = ExecEnds(errors: remote.append)
        if start.input { ends.input = local.pipe } else { ends.output = local.pipe }
        let result = Result { () throws(Failure) in try client.exec(start, ends) }
        let localStatus = local.finish()
        let lines =
            local.messages.lines + remote.lines.map { "in \(start.task): \($0)" }
            + (local.messages.isFull || remote.isFull ? ["and more"] : [])
        let remoteCode = try result.get()
        guard remoteCode == 0, localStatus == .exited(0) else {
            let why = lines.isEmpty ? "the task has ended, or has stopped the copy" : lines.joined(separator: "\n")
            let lacksRoom = source.task == nil ? remoteCode == noRoom : localStatus == .exited(noRoom)
            let advice =
                "that file is unchanged; make room, such as in /tmp, or add --in-place to overwrite it directly"
            throw Failure(
                .unspecified, "\(session.parsed.arguments[0]) was not copied, or only in part", why: why,
                try: lacksRoom ? advice : "")
        }
        lines.forEach(session.printWarning)
    }
}

/// One argument of `cp`, by Docker's rules.
struct CopyPath: Equatable {
    /// `nil`: the path is on this machine.
    let task: String?
    let path: String

    init(_ text: String) throws(Failure) {
        guard !text.isEmpty, text != "-" else {
            throw Failure(
                .invalid, "cp needs a path, and takes no tar stream", try: "/dev/stdin or /dev/stdout for one file")
        }
        let head = text.prefix { $0 != ":" }
        guard head.endIndex != text.endIndex, !head.isEmpty, !head.contains("/"), !head.hasPrefix(".") else {
            task = nil
            path = text
            return
        }
        let rest = text.dropFirst(head.count + 1)
        guard !rest.isEmpty else { throw Failure(.invalid, "\(text) names no path", try: "\(head):/PATH") }
        task = String(head)
        path = rest.hasPrefix("/") ? String(rest) : "/" + rest
    }

    /// What the source is called in a folder; `.`: its contents are merged into that folder.
    var name: String {
        let last = path.split(separator: "/").last ?? "."
        return last == ".." ? "." : String(last)
    }
}

/// This machine's end of a copy.
private final class LocalTool: ConnectionEvents {
    /// Carries the archive.
    let pipe: OwnedDescriptor
    let messages = ToolMessages()
    private let loop: Loop
    private let errors: any Connection
    private var status: ExitStatus?
    private var hasSaidAll = false

    init(_ tool: ExecTool, _ arguments: [String], isInPlace: Bool, _ loop: Loop) throws(SystemError) {
        let mode = isInPlace ? "in-place" : "whole"
        let archive = try loop.openPipe()
        let report = try loop.openPipe()
        var request = SpawnRequest(
            program: try Helper.path(for: loop), arguments: ["conclave-cp", "copy", mode, tool.word] + arguments,
            environment: [])
        request.descriptors = [
            (0, tool == .pack ? .standardInput : archive.read), (1, tool == .pack ? archive.write : .standardOutput),
            (2, report.write),
        ]
        let process = try loop.spawn(request)
        self.loop = loop
        pipe = tool == .pack ? archive.read : archive.write
        errors = try loop.openPipeStream(report.read)
        for theirs in [report.write, tool == .pack ? archive.write : archive.read] { theirs.close() }
        process.onExit { self.status = $0 }
        errors.startEvents(self)
    }

    /// Waits for the tool's end, and returns how it has ended.
    func finish() -> ExitStatus? {
        pipe.close()
        while !loop.run(until: { [self] in status != nil && hasSaidAll }, limit: .seconds(1)) {}
        return status
    }

    func bytesReceived(_ bytes: Bytes) { messages.append(bytes) }
    func receivedEnd() { errors.close() }
    func writesDrained() {}
    func connectionClosed(_ reason: CloseReason) { hasSaidAll = true }
}
