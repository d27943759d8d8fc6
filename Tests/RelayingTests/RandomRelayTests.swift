import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import Relaying

/// Askers and nodes that send anything at any time, while dials fail, channels close and the leader changes.
private final class RandomPeers {
    let bench = RelayBench(tasks: 3)
    /// The askers that sent a cancellation, and expect no last message.
    private(set) var cancelled: Set<StreamAddress> = []
    private var askerChannels: [ChannelID] = [100, 101]
    private var generator: SplitMix

    init(seed: UInt64) {
        generator = SplitMix(seed: seed)
        bench.connectsAtOnce = false
    }

    private func pick<Choice>(_ choices: Choice...) -> Choice { pick(among: choices) }

    private func pick<Choice>(among choices: [Choice]) -> Choice {
        choices[Int.random(in: choices.indices, using: &generator)]
    }

    /// One of the latest streams whose channel is open; the stream itself may be over.
    private func recentStream(of streams: [StreamAddress]) -> StreamAddress? {
        streams.filter { !bench.manager.closedChannels.contains($0.channel) }.suffix(6).randomElement(using: &generator)
    }

    func takeRandomStep() {
        switch Int.random(in: 0..<25, using: &generator) {
        case 0..<3:
            let opening: StreamOpening = pick(
                .program(in: pick("web.1", "web.2", "unknown")), .usage(of: "web.3"), .web(), .web(follow: true))
            bench.open(opening, on: pick(among: askerChannels), byClient: pick(true, true, false))
        case 3..<9:
            guard let place = bench.dials.indices.randomElement(using: &generator) else { return }
            bench.answerDial(at: place, isConnected: pick(true, true, true, false))
        case 9..<12: if let asker = recentStream(of: bench.askers) { sendAnything(on: asker) }
        case 12..<15: if let leg = recentStream(of: bench.legs) { sendAnything(on: leg) }
        case 15..<18: if let leg = recentStream(of: bench.legs) { sendOutput(on: leg) }
        case 18..<20: bench.pass(.milliseconds(pick(10, 100, 100, 300, 300, 300, 8000)))
        case 20:
            guard let stream = recentStream(of: pick(bench.askers, bench.legs)) else { return }
            bench.manager.held = [stream: pick(0, Relays.heldBytes, Relays.maxHeldBytes + 1)]
        case 21: bench.setSession(of: pick(among: bench.tasks), isOpen: pick(true, true, false))
        case 22: if pick(true, false) { bench.lead() } else { bench.followLeader(isKnown: pick(true, false)) }
        case 23: if let leg = recentStream(of: bench.legs) { bench.closeChannel(leg.channel) }
        default:
            askerChannels.append(askerChannels[1] + 1)
            bench.closeChannel(askerChannels.remove(at: pick(0, 1)))
        }
    }

    private func sendAnything(on stream: StreamAddress) {
        let body: Bytes = pick(
            Bytes(), [0xFF], LogsChunk.line(of: pick(among: bench.tasks)).encoded(), Failure.notLeader.encoded(),
            LogsEnd { $0.failure = .notLeader }.encoded())
        let flags: FrameFlags = pick([], .response, .end, [.response, .end])
        let type = pick(among: FrameType.relayed + [.failure])
        let message = FramedMessage(type: type, stream: stream.stream, flags: flags, body: body)
        if message.isCancellation { cancelled.insert(stream) }
        bench.step(.received(message, from: stream.channel))
    }

    private func sendOutput(on leg: StreamAddress) {
        if let start = bench.logsStart(on: leg) { return bench.receiveChunk(of: start.taskID, on: leg) }
        bench.receive(.execOutput, ExecOutput { $0.data = [1] }, flags: .response, on: leg)
    }

    /// Closes every channel in random order, and fails the dials that are left.
    func closeAllChannels() {
        let open = Set((bench.askers + bench.legs).map(\.channel)).subtracting(bench.manager.closedChannels)
        for channel in open.sorted().shuffled(using: &generator) { bench.closeChannel(channel) }
        while !bench.dials.isEmpty { bench.answerDial(isConnected: false) }
    }
}

/// `RelayBench` checks that nothing follows an asker's last message.
@Test(arguments: Effort.seeds(1...30 as ClosedRange<UInt64>))
func `whatever peers do, an asker's stream ends once, and closed channels leave nothing behind`(seed: UInt64) {
    let peers = RandomPeers(seed: seed)
    let bench = peers.bench
    for _ in 0..<400 {
        peers.takeRandomStep()
        // An asker that still listens is either being served or was sent its last message.
        let listening = bench.askers.filter {
            !bench.manager.closedChannels.contains($0.channel) && !peers.cancelled.contains($0)
        }
        #expect(listening.filter { bench.relays.carries($0) == bench.hasEnded($0) } == [])
    }
    peers.closeAllChannels()
    #expect(bench.isCoreEmpty)
    bench.pass(Relays.silenceLimit)
    #expect(bench.alarm == nil)
}
