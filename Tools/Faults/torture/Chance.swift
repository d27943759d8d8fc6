import Bytes

/// All random choices, from one seed.
struct Chance {
    var random: SplitMix

    init(seed: UInt64) { random = SplitMix(seed: seed) }

    mutating func below(_ bound: Int) -> Int { Int(random.next(upperBound: UInt64(bound))) }
    mutating func pick<T>(_ items: [T]) -> T { items[below(items.count)] }
}
