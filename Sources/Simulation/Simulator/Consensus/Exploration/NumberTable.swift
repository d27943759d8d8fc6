/// A map from 64-bit to 32-bit numbers, for tens of millions of keys: open addressing, without removal.
///
/// The keys are hashes already: their low bits choose the slot.
struct NumberTable {
    private var keys: [UInt64]
    private var values: [UInt32]
    private(set) var count = 0

    init(capacity: Int = 1024) {
        keys = [UInt64](repeating: 0, count: capacity)
        values = [UInt32](repeating: 0, count: capacity)
    }

    /// The value of `key`, which becomes `new` if there is none yet.
    mutating func value(of key: UInt64, or new: UInt32) -> UInt32 {
        if count * 4 > keys.count * 3 { grow() }
        // An empty slot has the key 0.
        let key = key == 0 ? 1 : key
        let place = place(of: key)
        if keys[place] == key { return values[place] }
        keys[place] = key
        values[place] = new
        count += 1
        return new
    }

    /// Changes the value of an existing key.
    mutating func set(_ key: UInt64, _ value: UInt32) { values[place(of: key == 0 ? 1 : key)] = value }

    private func place(of key: UInt64) -> Int {
        let mask = keys.count - 1
        var place = Int(truncatingIfNeeded: key) & mask
        while keys[place] != 0, keys[place] != key { place = (place + 1) & mask }
        return place
    }

    private mutating func grow() {
        let (oldKeys, oldValues) = (keys, values)
        self = NumberTable(capacity: oldKeys.count * 2)
        for old in oldKeys.indices where oldKeys[old] != 0 {
            let place = place(of: oldKeys[old])
            keys[place] = oldKeys[old]
            values[place] = oldValues[old]
            count += 1
        }
    }
}
