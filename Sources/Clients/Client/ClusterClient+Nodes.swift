import Linux
import Meanings
import Model
import Wire

// MARK: - Questions to nodes

extension ClusterClient {
    /// Questions in flight at once: a quarter of one client's limit.
    private static let maxQuestions = 64

    /// Has each of at most `CheckPaths.mostPeers` nodes try its paths to the others.
    ///
    /// - Parameter nodes: `[.none]`: the daemon tries the paths that it uses.
    /// - Returns: their reports, in order.
    /// - Throws: `Failure` from the connection.
    package func checkPaths(among nodes: [NodeID]) throws(Failure) -> [PathReport] {
        let peers = nodes.map { id in NetworkPeer { $0.nodeID = id } }
        let checks = nodes.map { node in
            CheckPaths {
                $0.nodeID = node
                $0.peers = peers
            }
        }
        // A node waits a while before it reports a path as broken.
        return try askNodes(.checkPaths, checks, within: timeout + .seconds(20))
    }

    /// What the nodes' container engines run, in order.
    ///
    /// - Throws: `Failure` from the connection.
    package func surveyEngines(_ requests: [SurveyEngine]) throws(Failure) -> [EngineSurvey] {
        try askNodes(.surveyEngine, requests, within: timeout)
    }

    /// What tasks have said last, in order. It only explains another result, so a node has little time for it.
    ///
    /// - Throws: `Failure` from the connection.
    package func lastOutputs(of tasks: [TaskID]) throws(Failure) -> [LastOutput] {
        try askNodes(
            .getLastOutput, tasks.map { id in GetLastOutput { $0.task = id.description } }, within: .seconds(8))
    }

    private func askNodes<Answer: NodeAnswer>(
        _ type: FrameType, _ questions: [some Message], within limit: Duration
    ) throws(Failure) -> [Answer] {
        var answers: [Answer] = []
        while answers.count < questions.count {
            let streams = questions[answers.count...].prefix(Self.maxQuestions).map { question in
                let stream = openStream()
                connection.sendFrame(type, stream: stream, question.encoded())
                return stream
            }
            let deadline = loop.now + limit
            for stream in streams {
                let answer: Answer? = try awaitAnswer(on: stream, until: deadline)
                answers.append(answer ?? Answer(failure: Failure(.timedOut, "it did not answer in time")))
            }
        }
        return answers
    }

    /// `nil`: the time is over.
    private func awaitAnswer<Answer: NodeAnswer>(on stream: UInt32, until deadline: Moment)
        throws(Failure) -> Answer?
    {
        let message: FramedMessage
        do throws(Failure) { message = try nextMessage(stream, until: deadline) } catch {
            guard error.code == .timedOut else { throw error }
            closeStream(stream)
            return nil
        }
        if message.type == Answer.frameType, let answer = try? Answer.decode(message.body) { return answer }
        throw (try? Failure.decode(message.body)) ?? .unexpected
    }
}
