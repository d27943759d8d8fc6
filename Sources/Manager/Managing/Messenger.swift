import Bytes
import DriverContract
import KeyManagement
import Logging
import Meanings
import Model
import Platform
import Reporting
import SharedRules
import Store
import Text
import Wire

/// Sends a `Notifier`'s messages, through the shipped driver or an administrator's hook.
///
/// The leader has one for the cluster's problems. Every manager has another for the lack of a leader.
final class Messenger {
    var notifier: Notifier
    var pacer: DeliveryPacer
    private unowned let manager: Manager

    init(_ manager: Manager, inherited: [OwedProblem] = []) {
        self.manager = manager
        notifier = Notifier(inherited: inherited, at: manager.now)
        pacer = DeliveryPacer(pause: .seconds(60), receiver: manager.store.messageReceiver)
        pacer.inheritFailure(from: inherited, time: manager.wallClock)
    }

    func sendIfDue() {
        let receiver = manager.store.messageReceiver
        if pacer.follow(receiver) || receiver == nil { notifier.forgetReceiver() }
        guard let receiver, pacer.isReady(at: manager.now), let message = notifier.dueMessage(at: manager.now) else {
            return
        }
        pacer.noteStart()
        manager.deliver(message, to: receiver) { [weak self] end in
            guard let self, pacer.noteEnd(to: receiver, end.failure, at: manager.now, time: manager.wallClock) else {
                return
            }
            if end.failure == nil { notifier.noteDelivered(message) }
        }
    }
}

extension Manager {
    /// - Parameters:
    ///   - message: `nil`: a heartbeat.
    ///   - done: never called inside this call, nor after the manager has stopped.
    func deliver(_ message: Notification?, to receiver: Secret, done: @escaping (HookEnd) -> Void) {
        let hook = message == nil ? nil : receiver.notifyHook
        let text = message.map { Bytes(utf8: $0.json(of: identity.clusterID, from: identity.name).text + "\n") }
        var launch = HookLaunch(
            hook: hook ?? NotifyContract.name,
            program: message == nil ? NotifyContract.heartbeat : NotifyContract.message,
            environment: receiver.spec?.labels[NotifyContract.formatLabel].map {
                ["\(NotifyContract.formatVariable)=\($0)"]
            } ?? [],
            value: text.map { SecretBox(SecretBytes(copying: $0)) })
        launch.isOfDriver = hook == nil
        if hook == nil { launch.collected = [Self.formatFile] }
        let url = receiver[version: receiver.completed].flatMap { openValue($0.sealed, of: receiver.id) }
        launch.files = url.map { [("secrets/\(NotifyContract.urlFile)", $0)] } ?? []
        launch.unmasked = [launch.value, hook == nil ? url : nil].compactMap(\.self)
        runOwnProgram(url == nil ? nil : launch) { [unowned self] end in
            if let failure = end.failure {
                logger.warning(
                    "a \(message == nil ? "heartbeat" : "notification") was not delivered",
                    ["why": hook == nil ? failure.revealed : failure.text])
            }
            done(end)
        }
    }

    /// Where the driver's standard output goes.
    static let formatFile = "output/format"

    /// Runs a program for the manager's own duties.
    ///
    /// - Parameter launch: `nil`: a value that it needs could not be opened.
    func runOwnProgram(_ launch: HookLaunch?, done: @escaping (HookEnd) -> Void) {
        let finish = { [weak self] (end: HookEnd) in if self?.isStopped == false { done(end) } }
        guard let hooks, var launch else {
            let fault: Fault = launch == nil ? "its secret could not be opened" : "this manager runs no programs"
            return environment.time.atEndOfTurn { finish(HookEnd(failure: fault)) }
        }
        launch.usesProxy = true
        _ = hooks.runHook(launch, done: finish)
    }

    /// Tells the receiver when this manager has no leader, which no leader can report, and when it has one again.
    func watchForLeader() {
        guard !isLed || !leaderlessMessenger.notifier.isEmpty else { return }
        var problem = Problem.noLeader
        problem.fault = "manager \(identity.name) has no leader: tasks keep running, but nothing can change through it"
        _ = leaderlessMessenger.notifier.observe(isLed ? [] : [problem], at: now)
        leaderlessMessenger.sendIfDue()
    }
}
