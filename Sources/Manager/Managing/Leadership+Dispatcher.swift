import Bytes
import ClientAPI
import Cryptography
import Dispatching
import KeyManagement
import Link
import Logging
import Membership
import Model
import Planning
import Platform
import Queries
import Store
import Transport
import Wire

// MARK: - Sessions and assignments

extension Leadership {
    /// The number of values that one job seals, a few milliseconds of work: one node's values spread over all
    /// processors.
    private static let sealedTogether = 16

    func sessionEvent(_ event: Dispatcher.Event, on channelEnd: ChannelEnd) {
        sessionChannelEnds[channelEnd.number] = channelEnd
        stepDispatcher(event)
    }

    func channelEndClosed(_ channelEnd: ChannelEnd) {
        stepDiscovery(.channelClosed(channelEnd.number))
        guard sessionChannelEnds.removeValue(forKey: channelEnd.number) != nil else { return }
        stepDispatcher(.channelLost(channelEnd.node, channelEnd.number))
    }

    func carryOut(_ effect: Dispatcher.Effect) {
        switch effect {
        case .send(let channel, let message):
            if let channelEnd = sessionChannelEnds[channel] { sendToAgent(message, over: channelEnd) }
        case .close(let channel, let failure):
            guard let channelEnd = sessionChannelEnds.removeValue(forKey: channel) else { return }
            // The link to another manager carries more than its agent's session.
            if channelEnd.role == .worker {
                channelEnd.closeChannel(failure)
            } else {
                channelEnd.sendFrame(.redirect, Redirect().encoded())
            }
        case .seal(let node, let session, let requests): sealDeliveries(requests, node, session)
        case .drain(let node, let session):
            awaitDrain(node, session, backoff: Backoff(from: .milliseconds(1), upTo: .milliseconds(50)))
        case .presenceChanged(let nodes): stepReconciler(.presenceChanged(nodes))
        case .commit(let node, let session, let report, let changes):
            proposeCommand(.changeTasks(ChangeTasks { $0.changes = changes })) { leadership, failure in
                leadership.stepDispatcher(
                    failure == nil ? .committed(node, session, report: report) : .notCommitted(node, session))
            }
        case .replan: stepPacer(.changed)
        case .wakeAt(let moment): dispatcherAlarm.wakeAt(max(moment, manager.now + .milliseconds(1)))
        }
    }

    private func sendToAgent(_ message: Dispatcher.Message, over channelEnd: ChannelEnd) {
        switch message {
        case .registered(let answer): channelEnd.sendFrame(.registered, answer.encoded())
        case .heartbeatAnswer(let answer): channelEnd.sendFrame(.heartbeatAnswer, answer.encoded())
        case .unregistered(let answer): channelEnd.sendFrame(.unregistered, answer.encoded())
        case .reportAnswer(let answer): channelEnd.sendFrame(.reportTasksAnswer, answer.encoded())
        case .assignment(var assignment):
            addLoginMarks(to: &assignment)
            logDeliveries(assignment, to: channelEnd.node)
            environment.quarantine.during(dispatcher.workItem(sendingTo: channelEnd.node)) {
                channelEnd.sendFrame(.assignment, assignment.encoded())
            }
        }
    }

    /// Logs which version of which secret goes to which node for which task, as `DeliveryTrace` records it.
    private func logDeliveries(_ assignment: Assignment, to node: NodeID) {
        guard manager.logger.level <= .debug else { return }
        for case .value(let value)? in assignment.changes.map(\.thing) {
            manager.logger.debug(
                "sending a value",
                [
                    "node": "\(node)", "task": "\(value.taskID)", "secret": "\(value.secretID)",
                    "version": "\(value.version)",
                ])
        }
    }

    /// Polls a session's connection until it has taken its data; less and less often if the node reads slowly.
    private func awaitDrain(_ node: NodeID, _ session: SessionID, backoff: Backoff<Duration>) {
        guard let channelEnd = dispatcher.channel(of: node).flatMap({ sessionChannelEnds[$0] }) else { return }
        environment.time.after(backoff.pause) { [weak self] in
            guard let self, channelEnd.isOpen else { return }
            if channelEnd.queuedBytes <= Multiplexer.aheadBytes { return stepDispatcher(.drained(node, session)) }
            awaitDrain(node, session, backoff: backoff.doubled())
        }
    }

    /// Opens each value and seals it to its worker, off the loop: plaintext exists for one delivery at a time (D3).
    private func sealDeliveries(_ requests: [Dispatcher.SealRequest], _ node: NodeID, _ session: SessionID) {
        // A term can end between two effects; then nothing is opened.
        guard !isStopped else { return }
        precondition(manager.leadership === self, "D3: values are opened outside of the leader's term")
        let store = manager.store
        guard let sealer = manager.keys.sealer(for: store.cluster),
            let nodeKey = dispatcher.channel(of: node).flatMap({ sessionChannelEnds[$0]?.localKey })
        else { return stepDispatcher(.sealed(node, session, [])) }
        // An assignment may be older than the last rotation of the payload key.
        let requests = requests.map { request in
            var request = request
            request.envelope = store.envelope(of: request.secret, version: request.version) ?? request.envelope
            return (request, untried: untriedLogin(beside: request))
        }
        var values = [AssignedValue]()
        var left = requests.count
        for start in stride(from: 0, to: requests.count, by: Self.sealedTogether) {
            let part = requests[start..<min(start + Self.sealedTogether, requests.count)]
            let generator = environment.makeGenerator()
            environment.work.job { () -> [AssignedValue] in
                var generator = generator
                generator.prefetch(part.count * Sealer.randomBytes)
                return part.compactMap { request, untried in
                    sealer.sealDelivery(
                        request.envelope, untried: untried, of: request.secret, version: request.version,
                        to: request.task,
                        on: request.node, sealKey: request.sealKey, nodeKey: nodeKey, from: &generator)
                }
            } done: { [weak self] sealed in
                values += sealed
                left -= part.count
                if left == 0 { self?.stepDispatcher(.sealed(node, session, values)) }
            }
        }
    }

    private func untriedLogin(beside request: Dispatcher.SealRequest) -> Sealer.UntriedLogin? {
        let store = manager.store
        let value = SourceVersion(.secret(request.secret), request.version)
        guard let version = store.untriedLogin(beside: value, of: request.task, for: request.node) else { return nil }
        return store.envelope(of: request.secret, version: version).map { (envelope: $0, version: version) }
    }
}
