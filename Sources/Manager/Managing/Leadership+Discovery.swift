import ClientAPI
import Meanings
import Model
import Transport

extension Leadership {
    func stepDiscovery(_ event: DiscoveryServer.Event) {
        for effect in discovery.step(event, manager) {
            switch effect {
            case .reply(let reply, let stream, let isLast):
                manager.channelEnds[stream.channel]?.sendReply(reply, stream: stream.stream, isLast: isLast)
            case .wakeAt(let moment): discoveryAlarm.wakeAt(moment)
            }
        }
    }
}
