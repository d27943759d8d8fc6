import Bytes

/// A range of bytes in locked memory.
struct LockedPart {
    let box: SecretBox
    let range: Range<Int>

    init(_ box: SecretBox, _ range: Range<Int>? = nil) {
        self.box = box
        self.range = range ?? 0..<box.count
    }

    /// The part without the white space at its ends.
    var trimmed: LockedPart {
        var range = range
        unsafe box.borrow { bytes in
            while let first = range.first, unsafe bytes[first].isTemplateSpace { range.removeFirst() }
            while let last = range.last, unsafe bytes[last].isTemplateSpace { range.removeLast() }
        }
        return LockedPart(box, range)
    }
}

extension SecretBox {
    convenience init(joining parts: [LockedPart]) {
        let joined = unsafe SecretBytes(count: parts.reduce(0) { $0 + $1.range.count }) { output in
            var start = 0
            for part in parts {
                unsafe part.box.borrow { bytes in
                    unsafe UnsafeMutableRawBufferPointer(rebasing: output[start...])
                        .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[part.range]))
                }
                start += part.range.count
            }
        }
        self.init(joined)
    }

    /// The value without one final line feed, as a shell takes a command's output.
    package var withoutFinalNewline: SecretBox {
        unsafe borrow { unsafe $0.last == 0x0a } ? SecretBox(joining: [LockedPart(self, 0..<count - 1)]) : self
    }
}
