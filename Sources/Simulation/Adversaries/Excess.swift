import Meanings
import Model
import Wire

/// A message with the fields that `fill` sets.
package func make<M: Message>(_ fill: (inout M) -> Void) -> M {
    var message = M()
    fill(&message)
    return message
}

extension Generator {
    /// Size limits that a message meets on its way; the fourth from the end is that of an entry.
    private static let bounds = [
        StoreLimits.templateBytes, StoreLimits.descriptionBytes, StoreLimits.labelBytes, Limits.sentFrameBytes,
        StoreLimits.secretBytes, StoreLimits.configBytes, StoreLimits.specBytes, StoreLimits.specBytes, 3 << 19,
        Limits.messageBytes - 65_536, Limits.messageBytes, Limits.messageBytes,
    ]

    /// A sensible message with some numbers at their extremes, often grown to just below a bound.
    mutating func excessive<M: Message>(_ message: M) -> M {
        let odd = withExtremeNumbers(message, odds: pick([0, 6, 24]))
        return below(3) == 0 ? odd : stretched(odd, to: pick(Self.bounds) - pick([0, 16, 512]))
    }

    /// Like `excessive`, but every other message is so full that a forwarding manager can add nothing.
    mutating func brimming<M: Message>(_ message: M) -> M {
        below(2) == 0 ? excessive(message) : stretched(message, to: Limits.messageBytes)
    }
}
