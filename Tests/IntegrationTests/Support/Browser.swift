import Foundation
import Testing

/// Debian's Chromium without a window, with one page, driven by its DevTools protocol over two pipes.
final class Browser {
    private let running: Running
    private let commands: FileHandle
    private let answers: FileHandle
    private var received = Data()
    private var lastID = 0
    private var session: String?

    /// - Parameter folder: holds the pipes and the profile.
    init(in folder: String) throws {
        for name in ["commands", "answers"] { unsafe mkfifo("\(folder)/\(name)", 0o600) }
        let script = """
            HOME=$0 exec chromium --headless --no-sandbox --hide-scrollbars --no-proxy-server --disable-background-networking \
                --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --user-data-dir="$0/profile" \
                --remote-debugging-pipe 3<"$0/commands" 4>"$0/answers"
            """
        running = try Running("/bin/sh", ["-c", script, folder])
        commands = try FileHandle(forWritingTo: URL(filePath: "\(folder)/commands"))
        answers = try FileHandle(forReadingFrom: URL(filePath: "\(folder)/answers"))
        let target = try call("Target.createTarget", ["url": "about:blank"])["targetId"] ?? ""
        session = try call("Target.attachToTarget", ["targetId": target, "flatten": true])["sessionId"] as? String
    }

    @discardableResult
    func call(_ method: String, _ parameters: [String: Any]) throws -> [String: Any] {
        lastID += 1
        var command: [String: Any] = ["id": lastID, "method": method, "params": parameters]
        command["sessionId"] = session
        try commands.write(contentsOf: try JSONSerialization.data(withJSONObject: command) + [0])
        while true {
            let message = try JSONSerialization.jsonObject(with: try nextMessage()) as? [String: Any]
            guard message?["id"] as? Int == lastID else { continue }
            guard let result = message?["result"] as? [String: Any] else {
                throw TestFailure("\(method): \(message ?? [:])")
            }
            return result
        }
    }

    /// The value of a JavaScript expression, as text; empty if it throws.
    func evaluate(_ expression: String) throws -> String {
        (try call("Runtime.evaluate", ["expression": "String(\(expression))"])["result"] as? [String: Any])?["value"]
            as? String ?? ""
    }

    func resize(width: Int, height: Int = 800) throws {
        try call(
            "Emulation.setDeviceMetricsOverride",
            ["width": width, "height": height, "deviceScaleFactor": 1, "mobile": false])
    }

    /// Saves a picture of the whole page, or only of the window, for a person to look at.
    func saveScreenshot(_ path: String, ofWholePage: Bool = true) throws {
        let picture = try call("Page.captureScreenshot", ["captureBeyondViewport": ofWholePage])["data"] as? String
        try Data(base64Encoded: picture ?? "")?.write(to: URL(filePath: path))
    }

    /// Saves pictures for a phone and a desktop. Checks that the view fits both, breaks no word, and follows the colour scheme.
    func photograph(_ name: String) throws {
        let brokenWords = """
            [...document.querySelectorAll('td, td *')].flatMap((each) => [...each.childNodes])
              .filter((node) => node.nodeType == Node.TEXT_NODE)
              .flatMap((node) => [...node.data.matchAll(/\\S+/g)].filter((word) => {
                const range = new Range();
                range.setStart(node, word.index);
                range.setEnd(node, word.index + word[0].length);
                return new Set([...range.getClientRects()].map((box) => box.top)).size > 1;
              })).join() + '.'
            """
        var backgrounds: Set<String> = []
        for (scheme, width) in [("dark", 360), ("light", 1400)] {
            try call("Emulation.setEmulatedMedia", ["features": [["name": "prefers-color-scheme", "value": scheme]]])
            try resize(width: width)
            #expect(try eventually { try evaluate("document.documentElement.scrollWidth <= innerWidth") == "true" })
            #expect(try evaluate(brokenWords) == ".")
            backgrounds.insert(try evaluate("getComputedStyle(document.body).backgroundColor"))
            try saveScreenshot(productsFolder.path + "/\(name)-\(scheme)-\(width).png")
        }
        #expect(backgrounds.count == 2)
    }

    /// Chromium ends with its pipe.
    func close() {
        try? commands.close()
        if !eventually({ !running.isRunning }) { kill(running.pid, SIGKILL) }
        _ = running.wait()
    }

    private func nextMessage() throws -> Data {
        while true {
            if let end = received.firstIndex(of: 0) {
                defer { received = Data(received[(end + 1)...]) }
                return received[..<end]
            }
            let more = answers.availableData
            guard !more.isEmpty else { throw TestFailure("Chromium has ended: \(running.errors)") }
            received += more
        }
    }
}
