import Model
import Text

extension PlainOption {
    var isWrittenAsText: Bool {
        switch field {
        case .text, .size: true
        case .onOff, .optionalOnOff, .number: false
        }
    }

    /// Sets the option from the text of a flag or a label.
    ///
    /// - Returns: `nil`, or else what the text should have been.
    package func set(_ text: String, in program: inout ProgramSpec) -> String? {
        switch (field, Bool(text.lowercased())) {
        case (.text(let path), _): program[keyPath: path] = text
        case (.onOff(let path), let isOn?): program[keyPath: path] = isOn
        case (.optionalOnOff(let path), let isOn?): program[keyPath: path] = isOn
        case (.onOff, nil), (.optionalOnOff, nil): return "true or false"
        case (.size(let path), _):
            guard let bytes = try? Quantities.read(bytes: text) else { return "a size such as 256m" }
            program[keyPath: path] = UInt64(clamping: bytes)
        case (.number(let path, let range), _):
            guard let number = Int32(text), range.contains(number) else {
                return "a whole number from \(range.lowerBound) to \(range.upperBound)"
            }
            program[keyPath: path] = number
        }
        return nil
    }
}
