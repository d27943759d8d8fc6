import Bytes
import Glibc

/// Bytes that an editor or `echo` has added to a one-line value, and that a program would treat as part of the password.
enum StrayBytes {
    case byteOrderMark, carriageReturn, utf16, newline

    /// `nil`: nothing was added, or the value has several lines, or is not text.
    init?(_ value: UnsafeRawBufferPointer) {
        let mark = unsafe ByteOrderMark(startOf: value)
        let isWide = mark == .utf16
        let end = unsafe value.count - value.reversed().prefix { $0 == 0x0a || $0 == 0x0d || isWide && $0 == 0 }.count
        if isWide {
            guard unsafe value.contains(0) else { return nil }
            self = .utf16
        } else if mark == .utf8 {
            self = .byteOrderMark
        } else if unsafe value[end...].contains(0x0d) {
            self = .carriageReturn
        } else if end > 0, end < value.count {
            self = .newline
        } else {
            return nil
        }
        guard unsafe value[..<end].allSatisfy({ $0 >= 0x20 || $0 == 0x09 || isWide && $0 == 0 }) else { return nil }
    }

    init?(_ value: SecretBox) {
        guard let stray = unsafe value.borrow({ unsafe StrayBytes($0) }) else { return nil }
        self = stray
    }

    var advice: String {
        switch self {
        case .byteOrderMark: "starts with a byte order mark, which is kept; tail -c +4 removes it"
        case .carriageReturn: "ends with a carriage return, which is kept; tr -d '\\r\\n' removes the line end"
        case .newline: "ends with a newline, which its file keeps; printf %s or tr -d '\\n' gives a value without one"
        case .utf16: "is in UTF-16, and is kept so; iconv -f UTF-16 -t UTF-8 converts it"
        }
    }
}

extension Session {
    func noteStrayBytes(in value: SecretBox, of name: String) {
        if let stray = StrayBytes(value) { note(stray, of: name) }
    }

    /// Many programs strip a newline, and a script would repeat the note in every log. So only a person gets that one.
    func note(_ stray: StrayBytes, of name: String) {
        guard stray == .newline else { return printWarning("the value of secret \(name) \(stray.advice)") }
        if Output.isTerminal(STDERR_FILENO) { printNote("The value of secret \(name) \(stray.advice)") }
    }
}
