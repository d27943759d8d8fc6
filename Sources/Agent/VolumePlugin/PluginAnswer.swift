import Model
import Text

/// The answer to an engine's call.
package struct PluginAnswer: Equatable {
    package let status: UInt32
    package let body: JSON

    package static let contentType = "application/vnd.docker.plugins.v1.2+json"

    init(_ body: JSON) {
        status = 200
        self.body = body
    }

    /// Never with status 200: Podman would ignore the text, and start the container on a folder of its own.
    ///
    /// - Parameter mark: begins the text.
    init(refusing failure: Failure, mark: String = "conclave:", status: UInt32 = 500) {
        let parts = [failure.message, failure.why, failure.advice.isEmpty ? "" : "try: \(failure.advice)"]
        self.status = status
        body = ["Err": .string("\(mark) \(parts.filter { !$0.isEmpty }.joined(separator: "; ").printable)")]
    }
}
