import DriverContract
import Logging
import Meanings
import Model
import Platform
import Queries
import Reporting
import Store
import Transport
import Wire

/// The leader's part in nodes' images: it carries out `ImageChecks`, ends the trials of registry logins, and tells nodes
/// which images nothing needs.
final class ImageWatch {
    private unowned let manager: Manager
    private var checks: ImageChecks
    private var needed: NeededImages?
    /// Until then a user waits for the checks, so they follow each other without a pause.
    private var hurryEnd = Moment.zero
    /// The secrets for which the end of a trial is on its way into the log.
    private var ending: Set<SecretID> = []

    private static let hurryTime = Duration.seconds(30)

    init(_ manager: Manager, inherited: [ServiceID]) {
        self.manager = manager
        checks = ImageChecks(inherited: inherited)
    }

    var problems: [Problem] { checks.problems(in: manager.store) }

    func describeChecks(in status: inout ClusterStatus) { checks.describeChecks(in: &status, at: manager.now) }

    func hurryChecks() {
        guard manager.hooks != nil else { return }
        checks.hurryChecks(in: manager.store, at: manager.now)
        hurryEnd = manager.now + Self.hurryTime
    }

    func checkIfDue() {
        let store = manager.store
        for login in checks.dueLogins(in: store) { endTrial(of: login, as: .accepted) }
        guard manager.hooks != nil, let subject = checks.beginCheck(in: store, at: manager.now) else { return }
        let login = store.secret(subject.login)?[version: subject.version].flatMap {
            manager.openValue($0.sealed, of: subject.login)
        }
        let variables = [
            "\(ImageContract.image)=\(subject.image)",
            "\(ImageContract.insecureRegistries)=\(manager.insecureRegistries.joined(separator: " "))",
        ]
        var launch = HookLaunch(
            hook: ImageContract.name, program: ImageContract.program, environment: variables, value: login)
        launch.isOfDriver = true
        launch.registry = ImageName(subject.image).registry
        manager.runOwnProgram(login == nil && subject.login != .none ? nil : launch) { [weak self] end in
            self?.finishCheck(of: subject, end)
        }
    }

    private func finishCheck(of subject: ImageChecks.Subject, _ end: HookEnd) {
        let finding: ImageChecks.Finding =
            switch (end.failure, end.code) {
            case (nil, _): .available
            case (_, .refused): .loginRefused
            case (_, .gone): .missing
            case (let fault?, _): .unknown(fault.bounded)
            }
        if checks.finishCheck(of: subject, finding, at: manager.now, time: manager.wallClock) {
            manager.logger.warning(
                "an image can't be checked; conclave status --production shows why", ["image": subject.image])
        }
        if manager.now < hurryEnd { checkIfDue() }
    }

    /// Takes a node's verdicts about the untried logins that it was given.
    func takeVerdicts(in question: ImageQuestion, of node: NodeID) {
        let verdicts = [(LoginTrial.accepted, question.acceptedLogins), (.refused, question.refusedLogins)]
        for (verdict, logins) in verdicts {
            for login in logins where manager.store.untriedLogin(login.secretID, for: node) == login.version {
                endTrial(of: login, as: verdict)
            }
        }
    }

    private func endTrial(of login: SourceVersion, as verdict: LoginTrial) {
        guard let leadership = manager.leadership, ending.insert(login.secretID).inserted else { return }
        var update = UpdateSecret { $0.id = login.secretID }
        update.change = VersionChange {
            $0.trial = verdict
            $0.version = login.version
        }
        leadership.proposeCommand(.updateSecret(update)) { [weak self] _, failure in
            guard let self else { return }
            ending.remove(login.secretID)
            guard failure == nil, let name = manager.store.secret(login.secretID)?.name else { return }
            let fate = verdict == .accepted ? "has replaced the stored one" : "was refused, and the stored one stays"
            manager.logger.info("an untried registry login \(fate)", ["secret": name, "version": "\(login.version)"])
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
    var insecureRegistries: [String] { images?.insecureRegistries ?? [] }

    /// A node asks again later, so a manager that does not lead, or can't be sure that it does, gives no answer.
    package func receiveImageQuestion(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        guard leadership != nil, sessionChannel(of: channelEnd.node) == channelEnd.number else { return }
        guard let question = try? ImageQuestion.decode(frame.body) else { return channelEnd.closeChannel() }
        leadership?.watch.images.takeVerdicts(in: question, of: channelEnd.node)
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
