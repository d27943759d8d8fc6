/// A pause that doubles with each attempt, up to a limit. Its length is a `Duration`, or a number of any unit.
///
/// Apply sets the time of a rotation's next run by it, so its lengths must never change (S1).
package struct Backoff<Length: AdditiveArithmetic & Comparable & Sendable>: Equatable, Sendable {
    package let first: Length
    package let longest: Length
    /// The length of the next pause.
    package private(set) var pause: Length

    /// The limit holds for the first pause too.
    package init(from first: Length, upTo longest: Length) {
        self.first = min(first, longest)
        self.longest = longest
        pause = self.first
    }

    /// The backoff after `times` more attempts, however many they are.
    package func doubled(times: Int = 1) -> Backoff {
        var later = self
        var left = times
        while left > 0, later.pause > .zero, later.pause < longest {
            // In this form the sum can't overflow.
            later.pause += min(later.pause, longest - later.pause)
            left -= 1
        }
        return later
    }

    /// Returns the pause, and doubles it for the next attempt.
    package mutating func takePause() -> Length {
        defer { self = doubled() }
        return pause
    }

    package mutating func reset() { pause = first }
}
