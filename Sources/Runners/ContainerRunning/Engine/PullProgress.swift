import Bytes
import Containers
import DockerJSON
import HTTP
import Model
import Text

/// The engine's progress reports during a pull: one JSON object per line. An `error` in any of them fails the pull.
///
/// The HTTP status is sent before the outcome is known, so it shows only immediate failures.
struct PullProgress {
    var head = HTTPHead()
    /// The digest to which Docker resolved the tag.
    private(set) var digest: String?
    private var cutter = LineCutter(limit: 64 << 10)
    private var error: String?
    /// The bytes of each layer that have been downloaded.
    private var downloaded: [String: Int64] = [:]
    /// The layers whose latest line says that they wait for their turn, and that they are being downloaded.
    private var waiting: Set<String> = []
    private var downloading: Set<String> = []
    private var hasAdvanced = false

    private static let maxLayers = 1024

    /// Whether the pull only waits for the downloads of other pulls.
    var isQueued: Bool { !waiting.isEmpty && downloading.isEmpty }

    /// - Returns: whether the pull has advanced. Docker's containerd store repeats its lines while a download is stalled.
    @discardableResult
    mutating func parseProgress(_ bytes: Bytes) -> Bool {
        hasAdvanced = false
        for line in cutter.cutLines(bytes.array) { readLine(line) }
        return hasAdvanced
    }

    private mutating func readLine(_ line: [UInt8]) {
        guard let progressLine = try? JSON.read(line) else { return }
        let words = (progressLine["status"]?.string ?? "").split(separator: " ").map { String($0) }
        if words.count == 2, words[0] == "Digest:", ImageName.isDigest(words[1]) { digest = words[1] }
        if let layer = progressLine["id"]?.string { noteState(words, of: layer) }
        if words == ["Downloading"], let layer = progressLine["id"]?.string, downloaded.count < Self.maxLayers {
            let bytes = progressLine["progressDetail"]?["current"]?.integer ?? 0
            if downloaded.updateValue(bytes, forKey: layer) != bytes { hasAdvanced = true }
        } else if words != ["Waiting"] {
            hasAdvanced = true
        }
        // `error` is deprecated from API 1.48 on.
        let detail = progressLine["errorDetail"]?["message"]?.string
        if let text = detail ?? progressLine["error"]?.string ?? (head.isGood ? nil : progressLine["message"]?.string) {
            error = text
        }
    }

    private mutating func noteState(_ words: [String], of layer: String) {
        waiting.remove(layer)
        downloading.remove(layer)
        guard waiting.count + downloading.count < Self.maxLayers else { return }
        if words == ["Waiting"] { waiting.insert(layer) }
        if words == ["Downloading"] { downloading.insert(layer) }
    }

    /// The result of the pull; read once, at the end.
    var outcome: Result<Void, EngineError> {
        mutating get {
            parseProgress([UInt8(ascii: "\n")])
            if let error { return .failure(.refused(status: head.status, error.asReason)) }
            return head.isGood ? .success(()) : .failure(.refused(status: head.status, "status \(head.status)"))
        }
    }
}
