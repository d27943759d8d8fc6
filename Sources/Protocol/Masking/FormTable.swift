import Bytes

/// Finds whole forms of values in a log.
///
/// Each is indexed by its last eight bytes. Since a form is found at its end, a stream needs only its past.
struct FormTable {
    struct Form {
        /// At least eight bytes.
        let bytes: SecretBox
        let origin: SearchedValues.Origin
        /// The neighbouring bytes that also tell something about the value.
        var before = 0
        var after = 0
    }

    /// The length of the longest form; 0: there is none.
    let longest: Int
    private let forms: [Form]
    private var index: RunIndex

    /// Only a text that was made to resemble a value at every position takes more comparisons for each of its bytes.
    private static let wordsPerByte = 16

    init(_ forms: [Form]) {
        self.forms = forms
        longest = forms.map(\.bytes.count).max() ?? 0
        index = RunIndex(width: 8, capacity: forms.count)
        for (number, form) in forms.enumerated() {
            unsafe form.bytes.borrow { unsafe index.insert(number, before: $0.count, in: $0) }
        }
    }

    /// The forms that end after `start`, with their margins. If that takes too long, the rest of the text is one match
    /// without an origin: it may have a value.
    func matches(in text: [UInt8], after start: Int) -> [ValueFinder.Match] {
        guard longest > 0 else { return [] }
        return unsafe text.withUnsafeBytes { text in
            var found: [ValueFinder.Match] = []
            var budget = Self.wordsPerByte * (text.count - start) + longest
            var end = start
            while let next = unsafe index.nextEnd(in: text, after: end) {
                end = next
                let candidates = unsafe index.candidates(before: end, in: text)
                for number in candidates where unsafe ends(forms[number].bytes, at: end, of: text, &budget) {
                    let form = forms[number]
                    let range = end - form.bytes.count - form.before..<end + form.after
                    found.append(ValueFinder.Match(range: range, origin: form.origin))
                }
                if budget < 0 { return found + [ValueFinder.Match(range: end - longest..<text.count, origin: nil)] }
            }
            return found
        }
    }

    @inline(__always)
    private static func word(at offset: Int, of bytes: UnsafeRawBufferPointer) -> UInt64 {
        unsafe bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
    }

    private func ends(_ form: SecretBox, at end: Int, of text: UnsafeRawBufferPointer, _ budget: inout Int) -> Bool {
        let start = end - form.count
        guard start >= 0 else { return false }
        return unsafe form.borrow { form in
            for wordStart in stride(from: 0, to: form.count, by: 8) {
                let offset = min(wordStart, form.count - 8)
                budget -= 1
                guard unsafe Self.word(at: offset, of: form) == Self.word(at: start + offset, of: text) else {
                    return false
                }
            }
            return true
        }
    }
}
