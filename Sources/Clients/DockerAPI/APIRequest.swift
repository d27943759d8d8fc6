import Bytes
import DockerJSON
import Model
import Text

/// One request of a Docker client.
package struct APIRequest {
    /// The version that is announced. Later prefixes are taken too: clients send the same under them.
    package static let version = APIVersion(1, 47)
    static let oldestVersion = APIVersion(1, 24)
    /// The largest config in base64, with room for its labels.
    package static let bodyBytes = 2 << 20

    let method: String
    /// `nil`: the path has no prefix.
    let version: APIVersion?
    /// The path's parts behind the prefix.
    let parts: [String]
    package var arguments: [(name: String, value: String)] = []
    package var body: [UInt8] = []
    /// The header `X-Registry-Auth`.
    package var registryAuth = ""
    package var time = Timestamp.zero

    package init(_ method: String, _ path: String) {
        let parts = path.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        self.method = method
        version = parts.first.flatMap { $0.hasPrefix("v") ? APIVersion(String($0.dropFirst())) : nil }
        self.parts = version == nil ? parts : Array(parts.dropFirst())
    }

    var path: String { "/" + parts.joined(separator: "/") }
    var isReading: Bool { method == "GET" || method == "HEAD" }

    /// An argument of the query; empty if it is absent.
    func text(_ name: String) -> String { arguments.first { $0.name == name }?.value ?? "" }

    /// As in Docker, every word but these is true.
    func isSet(_ name: String) -> Bool { !["", "0", "no", "false", "none"].contains(text(name).lowercased()) }

    /// The revision that an update has read.
    func revision(of kind: String) throws(APIError) -> Index {
        guard let number = UInt64(text("version")) else { throw APIError(400, "invalid \(kind) version") }
        // To the daemon, zero means any revision.
        guard number > 0 else { throw .outOfSequence }
        return Index(number)
    }

    /// Seconds since 1970 with an optional fraction, or RFC 3339; zero: the argument is absent, or 0.
    func timestamp(_ name: String) throws(APIError) -> Timestamp {
        let given = text(name)
        guard !given.isEmpty else { return .zero }
        guard let moment = (try? Moments.read(duration: given + "s")) ?? (try? Moments.read(timestamp: given)) else {
            throw APIError(400, "invalid value for \(name): \(given.printable); give seconds since 1970")
        }
        return Timestamp(rawValue: UInt64(clamping: moment))
    }

    func readBody() throws(APIError) -> JSON {
        guard !body.isEmpty else { throw APIError(400, "invalid JSON: got EOF while reading request body") }
        guard !FileText.isUTF16(body) else {
            throw APIError(400, "invalid JSON: the body is in UTF-16; save it as UTF-8")
        }
        let text = Array(FileText.content(of: body))
        do { return try JSON.read(text) } catch { throw APIError(400, "invalid JSON: \(error)") }
    }
}
