import Foundation

/// How much of a search a test makes: `$CONCLAVE_EFFORT`, which `Tools/test` and `Tools/soak` set. A plain
/// `swift test` is quick.
package enum Effort: String, Sendable {
    /// One seed of each scenario, and a sample of each exhaustive loop.
    case quick
    /// The seeds that `quick` leaves out. `Tools/Testing/seeds.py` finds the tests for which that completes a quick run.
    case rest
    /// The seeds that a test names, and every case.
    case full
    /// As many seeds as `full`, moved by `$CONCLAVE_SEED`.
    case soak

    package static let current: Effort = setting("CONCLAVE_EFFORT", Effort.init) ?? .quick
    private static let offset: UInt32 = setting("CONCLAVE_SEED") { UInt32($0) } ?? 0

    /// The seeds to run in place of `usual`.
    package static func seeds<Seed: FixedWidthInteger>(_ usual: some Sequence<Seed>) -> [Seed] {
        switch current {
        case .quick: Array(usual.prefix(1))
        case .rest: Array(usual.dropFirst())
        case .full: Array(usual)
        case .soak: usual.map { $0 &+ Seed(truncatingIfNeeded: offset) }
        }
    }

    /// The cases of an exhaustive loop to run. A quick run takes every eleventh: a prime, so that it meets each bit of
    /// a byte.
    package static func cases<Case>(_ all: some Sequence<Case>) -> [Case] {
        all.enumerated().filter { current != .quick || $0.offset % 11 == 0 }.map(\.element)
    }
}

/// The value of an environment variable; `nil`: it is unset or empty. A misspelt value stops the tests.
func setting<Value>(_ name: String, _ parse: (String) -> Value?) -> Value? {
    guard let text = ProcessInfo.processInfo.environment[name], !text.isEmpty else { return nil }
    guard let value = parse(text) else { fatalError("\(name) can't be \"\(text)\": see Tests/README.md") }
    return value
}
