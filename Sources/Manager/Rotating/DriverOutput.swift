import Bytes
import Masking
import Meanings
import Model
import SharedRules
import Store
import Text

/// Reads and checks the files that a driver's `obtain` has written, before a new version is made of them.
///
/// A driver is any program, so its output may be partial, too large or malformed. Such output is refused whole. No
/// error quotes a file, since a faulty driver may have written a value there. `Manual/Users/Secrets/WriteSource.md` has
/// the contract.
package struct DriverOutput: Sendable {
    package typealias Files = [String: SecretBox]

    /// The main value, and then those of the fields.
    package private(set) var values: [SecretBox] = []
    package private(set) var obtained = Obtained()
    package private(set) var warning = MaskedOutput()

    /// The most bytes that the certificate authority's root may have.
    private static let rootBytes = 16 << 10

    /// The files to collect from the run's folder; the first is standard output.
    package static func paths(fields: [String]) -> [String] {
        [valuePath] + fields.map { "values/\($0)" }
            + ["handle", "kind", "expires", "refresh", "warning", "rest", "roots"].map { "output/\($0)" }
    }

    /// The file that gets the driver's standard output.
    package static let valuePath = "output/value"

    /// For how many seconds the driver asks not to be run, whether it has succeeded or not.
    package static func restSeconds(in files: Files) -> UInt64 {
        min((try? line("rest", files)).flatMap { UInt64($0) } ?? 0, RotationState.longestRestSeconds)
    }

    /// The handle of the lease that the driver has taken, if any. It is read even from faulty output, so that the lease
    /// can be retired.
    package static func lease(in files: Files) -> String? {
        guard let handle = try? line("handle", files), !handle.isEmpty, let kind = try? line("kind", files) else {
            return nil
        }
        return kind == "prepare" ? nil : handle
    }

    /// - Parameters:
    ///   - start: when the run began.
    ///   - seeds: hidden in the warning, as the values are.
    /// - Throws: `invalid` for output that is partial, too large or malformed.
    package init(_ files: Files, fields: [String], start: Timestamp, hiding seeds: [SecretBox]) throws(Failure) {
        for (path, name) in zip(Self.paths(fields: fields), ["value"] + fields.map { "field \($0)" }) {
            guard let value = files[path], value.count > 0 else { throw Failure(.invalid, "obtain gave no \(name)") }
            guard value.count < StoreLimits.secretBytes else {
                throw Failure(.invalid, "obtain gave a \(name) of \(StoreLimits.secretBytes) bytes or more")
            }
            values.append(value)
        }
        guard values.reduce(0, { $0 + $1.count }) <= StoreLimits.setBytes else {
            throw Failure(.invalid, "obtain gave a set of more than \(StoreLimits.setBytes) bytes")
        }
        obtained.handle = try Self.line("handle", files)
        switch try Self.line("kind", files) {
        case "": break
        case "lease" where !obtained.handle.isEmpty: break
        case "prepare" where !obtained.handle.isEmpty: obtained.prepares = true
        case "sole": obtained.sole = true
        default: throw Failure(.invalid, "obtain's file kind must say sole or, beside a handle, lease or prepare")
        }
        obtained.expires = try Self.time("expires", files, start)
        obtained.renews = try Self.time("refresh", files, start)
        warning = Self.remark(in: files, hiding: seeds + values)
        guard let roots = files["output/roots"], roots.count <= Self.rootBytes else { return }
        obtained.roots = unsafe roots.borrow { unsafe String(decoding: $0, as: UTF8.self) }
    }

    /// The driver's warning for the user, with `values` masked.
    static func remark(in files: Files, hiding values: [SecretBox]) -> MaskedOutput {
        guard let remark = files["output/warning"] else { return MaskedOutput() }
        let bytes = unsafe remark.borrow { unsafe Bytes($0) }
        defer { bytes.wipe() }
        return MaskedOutput(line: bytes, hiding: values)
    }

    /// The content of an output file that must have one short line; empty if there is no such file.
    static func line(_ name: String, _ files: Files) throws(Failure) -> String {
        guard let file = files["output/\(name)"] else { return "" }
        var bytes = unsafe file.borrow { unsafe [UInt8]($0.prefix(StoreLimits.handleBytes + 3)) }
        let isWhole = bytes.count == file.count
        while let last = bytes.last, last == 0x0a || last == 0x0d { bytes.removeLast() }
        guard isWhole, bytes.count <= StoreLimits.handleBytes, bytes.allSatisfy({ $0 >= 0x20 }),
            let text = String(validating: bytes, as: UTF8.self)
        else {
            throw Failure(
                .invalid, "obtain's file \(name) must be one line of at most \(StoreLimits.handleBytes) bytes")
        }
        return text
    }

    private static func time(_ name: String, _ files: Files, _ start: Timestamp) throws(Failure) -> Timestamp {
        let text = try line(name, files)
        guard !text.isEmpty else { return .zero }
        // A later time does not fit in a timestamp, and is likely meant as milliseconds.
        if let seconds = UInt64(text), seconds < 9_000_000_000 {
            return (text.hasPrefix("+") ? start : .zero).adding(milliseconds: seconds * 1000)
        }
        guard let time = try? Moments.read(timestamp: text), time > 0 else {
            throw Failure(
                .invalid, "obtain's file \(name) must have seconds since 1970, +SECONDS, or a time as in RFC 3339")
        }
        return Timestamp(rawValue: UInt64(time))
    }
}
