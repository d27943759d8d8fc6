import Client
import CommandLine
import Glibc
import Linux
import Meanings
import Model
import Text
import Wire

/// Keeps the cluster's `MoveRecord` of one run up to date, so that the cluster reports a move that was interrupted.
final class MoveRecorder {
    /// Set when the cluster is known to have no leader, so that no stage waits for it.
    var isMuted = false
    private let session: Session
    /// `nil`: no move is under way.
    private var record: MoveRecord?
    private var repeatedAt = ContinuousClock.now

    /// Services are down while a repetition waits for its answer, and the next one follows soon.
    private static let patience = Duration.seconds(5)

    init(_ session: Session) { self.session = session }

    /// - Throws: if the cluster has not stored the record. No service should be stopped then.
    func beginMove(of stacks: Set<String>) throws(Failure) {
        let begun = makeRecord(of: stacks)
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.move = begun }))
        record = begun
        repeatedAt = .now
    }

    /// Never fails: the way back must also work with a cluster that stores nothing.
    func beginReturn(of stacks: Set<String>) {
        record = makeRecord(of: stacks)
        record?.goesBack = true
        sendRecord()
    }

    /// Called between the stages, and in every wait.
    func repeatIfDue() {
        if .now >= repeatedAt + MoveRecord.pause { sendRecord() }
    }

    /// Makes a move that has not ended a problem at once. A command that is killed is noticed by its silence.
    func noteStop() {
        record?.hasStopped = true
        sendRecord()
        record = nil
    }

    func endMove(of stacks: Set<String>) throws(Failure) {
        record = nil
        guard !stacks.isEmpty else { return }
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.endedMoves = stacks.sorted() }))
    }

    private func sendRecord() {
        defer { repeatedAt = .now }
        guard let record, !isMuted, let client = try? session.client() else { return }
        let timeout = client.timeout
        defer { client.timeout = timeout }
        client.timeout = Self.patience
        try? client.reconnectIfLost()
        _ = try? client.sendRequest(.changeCluster(ChangeCluster { $0.move = record }))
    }

    // MARK: - How to run the command again

    private func makeRecord(of stacks: Set<String>) -> MoveRecord {
        var made = MoveRecord()
        made.stacks = stacks.sorted()
        made.host = Self.hostName
        made.options = options
        return made
    }

    /// The advice is typed into another shell, which has neither this one's variables nor its directory.
    private var options: String {
        let values = [
            ("from", session.parsed.text("from") ?? environmentVariable("DOCKER_HOST")),
            ("via", session.parsed.text("via")), ("journal", session.parsed.text("journal").map(Self.absolutePath)),
        ]
        return values.compactMap { name, value in
            value.flatMap { $0.isEmpty ? nil : "--\(name) \($0.shellWord)" }
        }.joined(separator: " ")
    }

    private static func absolutePath(_ path: String) -> String {
        path.hasPrefix("/") ? path : realPath(of: path) ?? path
    }

    private static var hostName: String {
        var name = [CChar](repeating: 0, count: 256)
        _ = unsafe gethostname(&name, name.count - 1)
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
