import Bytes
import Meanings
import Model

/// A stream's sending credit, and the frames that wait for more credit, in order.
///
/// Many small frames may wait here while their reader is stalled, so no call's cost grows with their number.
struct SendingWindow: Sendable {
    typealias Queued = Multiplexer.Queued

    private(set) var credit: Int
    private var held: [Queued] = []
    /// The index in `held` of the first waiting frame.
    private var head = 0
    /// Bytes of the bodies that wait.
    private(set) var heldBytes = 0

    init(credit: Int) { self.credit = credit }

    var isHolding: Bool { head < held.count }
    /// The waiting frames, in order.
    var waiting: ArraySlice<Queued> { held[head...] }

    /// Whether `part`, whose type is streamed, may be sent at once; if so, its size is deducted from the credit.
    mutating func spendCredit(_ part: Queued) -> Bool {
        guard !isHolding, credit > 0 else { return false }
        credit -= part.body.count
        return true
    }

    mutating func holdFrame(_ part: Queued) {
        held.append(part)
        heldBytes += part.body.count
    }

    mutating func addCredit(_ credit: Int) { self.credit += credit }

    /// The next frame that may be sent now.
    mutating func nextSendableFrame() -> Queued? {
        guard isHolding, credit > 0 else { return nil }
        let part = held[head]
        // Release the body now, not when its slot is reused.
        held[head].body = Bytes()
        head += 1
        heldBytes -= part.body.count
        if part.type.isStreamed { credit -= part.body.count }
        if head * 2 >= held.count {
            held.removeFirst(head)
            head = 0
        }
        return part
    }

    /// Drops all waiting frames.
    mutating func dropHeldFrames(_ body: (Queued) -> Void) {
        for part in waiting { body(part) }
        held = []
        head = 0
        heldBytes = 0
    }
}
