import Logging
import ManagerState
import Model
import Platform
import Relaying
import Store
import Transport
import Wire

// MARK: - Streams through this manager

extension Manager {
    package func openRelay(_ opening: StreamOpening, on stream: UInt32, from port: ChannelEnd) {
        guard port.isOpen else { return }
        registerChannelEnd(port)
        var opening = opening
        if case .exec(var start) = opening, port.sender == .client {
            start.actor = actor(of: port.origin)
            opening = .exec(start)
        }
        stepRelays(.opened(opening, on: port.streamAddress(stream), byClient: port.sender == .client))
    }

    package func isRelaying(_ stream: UInt32, of port: ChannelEnd) -> Bool {
        relays.carries(port.streamAddress(stream))
    }

    package func relayFrame(_ frame: FramedMessage, from port: ChannelEnd) {
        stepRelays(.received(frame, from: port.number))
    }

    func stepRelays(_ event: Relays.Event) { relayEffects.runEffects(relays.step(event, self), by: carryOut) }

    private func carryOut(_ effect: Relays.Effect) {
        switch effect {
        case .send(let message, let channel):
            guard let port = ports[channel], port.isOpen else { return message.wipeSecret() }
            port.sendMessage(message)
        case .connect(let dial, let channel):
            guard let control = ports[channel] else { return stepRelays(.connected(dial, nil)) }
            control.openBulkChannel { [weak self] bulk in
                guard let bulk, bulk.isOpen else { return self?.stepRelays(.connected(dial, nil)) ?? () }
                self?.registerChannelEnd(bulk)
                self?.stepRelays(.connected(dial, bulk.streamAddress(bulk.openStream())))
            }
        case .returnCredit(let bytes, let stream): ports[stream.channel]?.returnCredit(bytes, of: stream.stream)
        case .closeStream(let stream): ports[stream.channel]?.closeStream(stream.stream)
        case .finishStream(let stream):
            if heldBytes(of: stream) == 0 { ports[stream.channel]?.closeStream(stream.stream) }
        case .discard(let message): message.wipeSecret()
        case .recordExec(let exec, let actor):
            // The program does not wait for its record: an operator needs `exec` most when the disks are full.
            let proposal = Proposal(.recordExec(exec), for: Request { $0.actor = actor }, at: wallClock)
            member.proposeEntry(proposal) { [logger] result in
                guard let failure = result.failure else { return }
                logger.warning(
                    "an exec may be missing from the audit trail",
                    ["task": exec.taskID.description, "by": actor?.shown ?? "", "why": failure.message])
            }
        case .awaitEndOfTurn: relayAlarm.awaitEndOfTurn()
        case .wakeAt(let moment): relayAlarm.wakeAt(moment)
        }
    }
}
