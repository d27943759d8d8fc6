/// A mismatch: something that one source declares and another omits or declares differently.
package struct Finding: Equatable, CustomStringConvertible {
    /// A message, a field, an enum, a frame type or a file.
    package var subject: String
    package var what: String

    package var description: String { "\(subject): \(what)" }
}
