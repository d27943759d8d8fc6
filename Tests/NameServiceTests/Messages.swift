/// A query with the ID 0x1234. With `size`, it speaks EDNS.
func question(_ name: String, type: UInt8 = 1, size: Int? = nil, version: UInt8 = 0) -> [UInt8] {
    var message: [UInt8] = [0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, size == nil ? 0 : 1]
    for label in name.split(separator: ".") { message += [UInt8(label.utf8.count)] + Array(label.utf8) }
    message += [0, 0, type, 0, 1]
    if let size { message += [0, 0, 41, UInt8(size >> 8), UInt8(size & 255), 0, version, 0, 0, 0, 0] }
    return message
}

/// A reply whose answers name their owner by a pointer.
struct Reply {
    let bytes: [UInt8]

    var code: UInt8 { bytes[3] & 15 }
    var isTruncated: Bool { bytes[2] & 2 != 0 }

    var answers: [[UInt8]] {
        var offset = 12
        while bytes[offset] != 0 { offset += Int(bytes[offset]) + 1 }
        offset += 5
        return (0..<Int(bytes[6]) << 8 | Int(bytes[7])).map { _ in
            let data = Array(bytes[(offset + 12)...].prefix(Int(bytes[offset + 11])))
            offset += 12 + data.count
            return data
        }
    }
}
