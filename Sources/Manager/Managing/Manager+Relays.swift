import Logging
import ManagerState
import Meanings
import Model
import Relaying
import SharedRules
import Store
import Transport
import Wire

// MARK: - Streams through this manager

extension Manager {
    package func openRelay(_ opening: StreamOpening, on stream: UInt32, from channelEnd: ChannelEnd) {
        guard channelEnd.isOpen else { return }
        registerChannelEnd(channelEnd)
        var opening = opening
        if channelEnd.sender == .client {
            opening = opening.asked(by: actor(of: channelEnd.origin(for: opening.caller)))
        }
        do throws(Failure) {
            if let action = opening.kind.administratorsAction,
                let rights = try Rights.of(channelEnd.origin.user, in: store, at: wallClock)
            {
                throw rights.needsAdmin(to: action)
            }
        } catch {
            return channelEnd.sendMessage(opening.kind.refusal(error, stream: stream))
        }
        stepRelays(.opened(opening, on: channelEnd.streamAddress(stream), byClient: channelEnd.sender == .client))
    }

    package func isRelaying(_ stream: UInt32, of channelEnd: ChannelEnd) -> Bool {
        relays.carries(channelEnd.streamAddress(stream))
    }

    package func relayFrame(_ frame: FramedMessage, from channelEnd: ChannelEnd) {
        stepRelays(.received(frame, from: channelEnd.number))
    }

    func stepRelays(_ event: Relays.Event) { relayEffects.runEffects(relays.step(event, self), by: carryOut) }

    private func carryOut(_ effect: Relays.Effect) {
        switch effect {
        case .send(let message, let channel):
            guard let channelEnd = channelEnds[channel], channelEnd.isOpen else { return message.wipeSecret() }
            channelEnd.sendMessage(message)
        case .connect(let dial, let channel):
            guard let control = channelEnds[channel] else { return stepRelays(.connected(dial, nil)) }
            control.openBulkChannel { [weak self] bulk in
                guard let bulk, bulk.isOpen else { return self?.stepRelays(.connected(dial, nil)) ?? () }
                self?.registerChannelEnd(bulk)
                self?.stepRelays(.connected(dial, bulk.streamAddress(bulk.openStream())))
            }
        case .returnCredit(let bytes, let stream): channelEnds[stream.channel]?.returnCredit(bytes, of: stream.stream)
        case .closeStream(let stream): channelEnds[stream.channel]?.closeStream(stream.stream)
        case .finishStream(let stream):
            if heldBytes(of: stream) == 0 { channelEnds[stream.channel]?.closeStream(stream.stream) }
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
        case .recordAccess(let record, let actor): recordAccess(record, by: actor)
        case .awaitEndOfTurn: relayAlarm.awaitEndOfTurn()
        case .wakeAt(let moment): relayAlarm.wakeAt(moment)
        }
    }
}
