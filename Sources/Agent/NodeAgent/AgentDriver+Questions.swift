import Model
import Platform
import Wire

// MARK: - Questions to the node as a whole: its network's paths, and what its engine runs

extension AgentDriver {
    /// A stream that waits for its one answer.
    struct OpenQuestion {
        let token: UInt64
        let answerType: FrameType
    }

    package func receiveCheckPaths(_ frame: FramedMessage) {
        guard let check: CheckPaths = decodeFrame(frame) else { return }
        let peers = Array(check.peers.prefix(CheckPaths.mostPeers + 1))
        checkPaths(among: peers, done: openQuestion(on: frame.stream, for: .pathReport))
    }

    /// - Parameter peers: none: the nodes that this one shares a network or a port with.
    package func checkPaths(among peers: [NetworkPeer], done: @escaping (PathReport) -> Void) {
        guard let networks else { return done(PathReport(failure: Failure(.unavailable, "this node has no networks"))) }
        networks.checkPaths(among: peers, done: done)
    }

    package func receiveSurveyEngine(_ frame: FramedMessage) {
        guard let request: SurveyEngine = decodeFrame(frame) else { return }
        runner(for: TaskSpec { $0.container = ContainerSpec() })
            .surveyEngine(examining: Set(request.examined), done: openQuestion(on: frame.stream, for: .engineSurvey))
    }

    /// Returns the function that sends the answer.
    private func openQuestion<Answer: Message>(on stream: UInt32, for type: FrameType) -> (Answer) -> Void {
        let token = environment.time.random()
        questions[stream] = OpenQuestion(token: token, answerType: type)
        return { [weak self] answer in
            // By now the stream's number may belong to another request, on another link.
            guard let self, isLinked, questions[stream]?.token == token else { return }
            sendLastFrame(type, stream: stream, answer)
            endQuestion(stream)
        }
    }

    func endQuestion(_ stream: UInt32) {
        if questions.removeValue(forKey: stream) != nil { link.closeStream(stream) }
    }

    func refuseQuestions(_ failure: Failure) {
        for (stream, question) in exchange(&questions, with: [:]).sorted(by: { $0.key < $1.key }) {
            if question.answerType == .pathReport {
                sendLastFrame(.pathReport, stream: stream, PathReport(failure: failure))
            } else {
                sendLastFrame(.engineSurvey, stream: stream, EngineSurvey(failure: failure))
            }
        }
    }
}
