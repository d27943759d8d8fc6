/// The reason why a peer's message is refused. It gives no detail, so that an attacker learns nothing.
package enum NoiseError: Error, Equatable {
    /// The message was changed, uses another key or prologue, or is out of turn.
    case forged
    /// A public key of small order.
    case weakKey
    /// The message is too short or too long.
    case length
    /// The counter has no more values: 2⁶⁴ − 1 is reserved.
    case exhausted
}
