import Meanings
import Model
import Platform
import Wire

// MARK: - Questions to the node as a whole: its network's paths, and what its engine runs

extension AgentDriver {
    /// A stream that waits for its one answer.
    struct OpenQuestion {
        let token: UInt64
        let answerType: any NodeAnswer.Type
    }

    package func receiveCheckPaths(_ frame: FramedMessage) {
        guard let check: CheckPaths = decodeFrame(frame) else { return }
        let peers = Array(check.peers.prefix(CheckPaths.mostPeers + 1))
        checkPaths(among: peers, done: openQuestion(on: frame.stream))
    }

    /// - Parameter peers: none: the nodes that this one shares a network or a port with.
    package func checkPaths(among peers: [NetworkPeer], done: @escaping (PathReport) -> Void) {
        guard let networks else { return done(PathReport(failure: Failure(.unavailable, "this node has no networks"))) }
        networks.checkPaths(among: peers, done: done)
    }

    package func receiveSurveyEngine(_ frame: FramedMessage) {
        guard let request: SurveyEngine = decodeFrame(frame) else { return }
        let answer: (EngineSurvey) -> Void = openQuestion(on: frame.stream)
        guard let engine else { return answer(.noEngine) }
        engine.surveyEngine(examining: Set(request.examined), done: answer)
    }

    /// Returns the function that sends the answer.
    func openQuestion<Answer: NodeAnswer>(on stream: UInt32) -> (Answer) -> Void {
        let token = environment.time.random()
        questions[stream] = OpenQuestion(token: token, answerType: Answer.self)
        return { [weak self] answer in
            // By now the stream's number may belong to another request, on another link.
            guard let self, isLinked, questions[stream]?.token == token else { return }
            sendLastFrame(Answer.frameType, stream: stream, answer)
            endQuestion(stream)
        }
    }

    func endQuestion(_ stream: UInt32) {
        if questions.removeValue(forKey: stream) != nil { link.closeStream(stream) }
    }

    func refuseQuestions(_ failure: Failure) {
        for (stream, question) in exchange(&questions, with: [:]).sorted(by: { $0.key < $1.key }) {
            sendLastFrame(question.answerType.frameType, stream: stream, question.answerType.init(failure: failure))
        }
    }
}
