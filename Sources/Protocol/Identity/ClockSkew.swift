import Meanings
import Model

/// The difference between two hosts' wall clocks, once it is large enough to make certificates look invalid.
package enum ClockSkew {
    /// The seconds by which `other` is ahead of `own`; `nil`: they agree well enough, or `other` is not known.
    package static func seconds(of other: Timestamp, against own: Timestamp) -> Int64? {
        let skew = Int64(other.seconds) - Int64(own.seconds)
        return other != .zero && skew.magnitude > Anchor.toleranceSeconds ? skew : nil
    }

    /// `the clock of w1 is 3 days ahead of the clock of m1`.
    package static func sentence(_ skew: Int64, of other: String, against own: String) -> String {
        "the clock of \(other) is \(roughSpan(seconds: skew.magnitude)) \(skew > 0 ? "ahead of" : "behind") "
            + "the clock of \(own)"
    }

    package static let advice = "set the wrong clock, and keep it right with NTP; nothing else needs to be done"
}
