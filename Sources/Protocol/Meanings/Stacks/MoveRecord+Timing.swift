import Model

extension MoveRecord {
    /// How often a command that is at work repeats its record.
    package static let pause = Duration.seconds(10)
    /// A move whose record was not repeated for so long is interrupted. That outlasts an election and a slow request.
    package static let silenceMilliseconds: UInt64 = 60_000
}
