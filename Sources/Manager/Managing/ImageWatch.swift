import DriverContract
import Model
import Platform
import Reporting
import Store
import Transport
import Wire

/// The leader's part in nodes' images: it carries out `ImageChecks`, and tells nodes which images nothing needs.
final class ImageWatch {
    private unowned let manager: Manager
    private var checks: ImageChecks
    private var needed: NeededImages?

    init(_ manager: Manager, inherited: [ServiceID]) {
        (self.manager, checks) = (manager, ImageChecks(inherited: inherited))
    }

    var problems: [Problem] { checks.problems(in: manager.store) }

    func checkIfDue() {
        let store = manager.store
        guard manager.hooks != nil, let subject = checks.beginCheck(in: store, at: manager.now) else { return }
        let login = store.secret(subject.login)?[version: subject.version].flatMap {
            manager.openValue($0.sealed, of: subject.login)
        }
        var launch = HookLaunch(
            hook: ImageContract.name, program: ImageContract.program,
            environment: ["\(ImageContract.image)=\(subject.image)"], value: login)
        launch.isOfDriver = true
        manager.runOwnProgram(login == nil && subject.login != .none ? nil : launch) { [weak self] end in
            guard let self else { return }
            let finding: ImageChecks.Finding =
                end.failure == nil
                ? .available : end.isRefusal ? .loginRefused : end.code == .gone ? .missing : .unknown
            checks.finishCheck(of: subject, finding, at: manager.now, time: manager.wallClock)
        }
    }

    func answer(_ question: ImageQuestion, of node: Node) -> ImageAnswer {
        let store = manager.store
        if !question.candidates.isEmpty, needed?.index != store.index { needed = NeededImages(store) }
        return ImageAnswer {
            $0.unneeded = question.candidates.prefix(ImageQuestion.mostCandidates).filter {
                needed?.contains($0) == false
            }.map(\.id)
            $0.doubted = checks.exchange(lacking: question.lacking, with: node, store)
        }
    }
}

extension Manager {
    /// A node asks again later, so a manager that does not lead, or can't be sure that it does, gives no answer.
    package func receiveImageQuestion(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard leadership != nil, sessionChannel(of: channelEnd.node) == channelEnd.number else { return }
        guard let question = try? ImageQuestion.decode(frame.body) else { return channelEnd.closeChannel() }
        let reply = { [weak self] in
            guard let self, let leadership, let node = store.node(channelEnd.node) else { return }
            environment.quarantine.performUnlessOmitted(WorkItem(.reporting)) {
                channelEnd.sendFrame(.imageAnswer, leadership.watch.images.answer(question, of: node).encoded())
            }
        }
        guard !question.candidates.isEmpty else { return reply() }
        member.readIndex { if $0.failure == nil { reply() } }
    }
}
