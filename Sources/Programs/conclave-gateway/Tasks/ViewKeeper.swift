import DockerAPI
import Linux
import Model

/// Keeps a task's `ClusterView`, and reads a part again when it is asked for and no longer fresh.
final class ViewKeeper {
    private typealias Done = (Result<Reply, Failure>) -> Void

    private final class Reading {
        var waiters: [(Operation, Done)] = []
        /// The last copy answers meanwhile.
        var isLate = false
        /// The number of waiters at the moment when the cluster changed during the reading; later waiters need the next
        /// reading.
        var overtakenAt: Int?
    }

    private let link: DaemonLink
    private var view = ClusterView()
    private var readings: [ClusterView.Part: Reading] = [:]

    /// How long a request waits for a reading if there is an earlier copy.
    private static let patience = Duration.seconds(2)

    init(_ link: DaemonLink) { self.link = link }

    /// So that there is a last view, should the leader be lost before the first request.
    func readAhead() { for part in [ClusterView.Part.status, .routes] { read(part, beginReading(part), after: []) } }

    func expireView() {
        view.expireParts()
        for reading in readings.values { reading.overtakenAt = reading.overtakenAt ?? reading.waiters.count }
    }

    func askView(_ operation: Operation, done: @escaping (Result<Reply, Failure>) -> Void) {
        let part = ClusterView.Part(operation)
        if view.isFresh(part, at: link.loop.now) || readings[part]?.isLate == true { return done(reply(to: operation)) }
        if let reading = readings[part] { return reading.waiters.append((operation, done)) }
        let reading = beginReading(part)
        reading.waiters = [(operation, done)]
        read(part, reading, after: [])
    }

    private func reply(to operation: Operation) -> Result<Reply, Failure> {
        Result { () throws(Failure) in try view.reply(to: operation) }
    }

    private func beginReading(_ part: ClusterView.Part) -> Reading {
        let reading = Reading()
        readings[part] = reading
        link.loop.after(Self.patience) { [self] in
            guard view.has(part) else { return }
            reading.isLate = true
            answerWaiters(of: reading, failure: nil)
        }
        return reading
    }

    private func read(_ part: ClusterView.Part, _ reading: Reading, after replies: [Reply]) {
        guard let next = part.operations.dropFirst(replies.count).first else {
            readings[part] = nil
            view.replacePart(part, with: replies, at: link.loop.now)
            let later = reading.waiters.dropFirst(reading.overtakenAt ?? reading.waiters.count)
            reading.waiters.removeLast(later.count)
            answerWaiters(of: reading, failure: nil)
            if reading.overtakenAt != nil { view.expireParts() }
            for (operation, done) in later { askView(operation, done: done) }
            return
        }
        link.askDaemon(next) { [self] result in
            switch result {
            case .success(let reply): read(part, reading, after: replies + [reply])
            case .failure(let failure):
                readings[part] = nil
                view.readingFailed(part, at: link.loop.now)
                answerWaiters(of: reading, failure: view.has(part) ? nil : failure)
            }
        }
    }

    private func answerWaiters(of reading: Reading, failure: Failure?) {
        let waiters = reading.waiters
        reading.waiters = []
        for (operation, done) in waiters { done(failure.map(Result.failure) ?? reply(to: operation)) }
    }
}
