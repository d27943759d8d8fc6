import Bytes
import Logging
import Synchronization
import Testing

@Suite struct LoggerTests {
    /// A logger and the lines that it wrote.
    private final class Lines: Sendable {
        private let lines = Mutex<[String]>([])
        var all: [String] { lines.withLock { $0 } }
        var sink: Logger.Sink { { line in self.lines.withLock { $0.append(line) } } }
        func logger(_ level: LogLevel = .debug) -> Logger { Logger(level: level, sink: sink) }
    }

    @Test func `a line is time, level, sentence and fields`() {
        let lines = Lines()
        lines.logger().info("member 3 leads term 8", ["member": "3", "name": "two words"])
        #expect(lines.all.count == 1)
        #expect(lines.all[0].hasSuffix("Z info     member 3 leads term 8  member=3 name=\"two words\""))
        #expect(lines.all[0].utf8.dropFirst(4).first == UInt8(ascii: "-"))
    }

    @Test func `a line below the logger's level is not even built`() {
        let lines = Lines()
        var isBuilt = false
        func build() -> String {
            isBuilt = true
            return "x"
        }
        lines.logger(.warning).info(build())
        #expect(!isBuilt && lines.all.isEmpty)
    }

    @Test func `the thousandth line needs no more stack than the first`() {
        let depths = Mutex<Set<Int>>([])
        let logger = Logger { _ in
            var local = 0
            let address = unsafe withUnsafeMutablePointer(to: &local) { Int(bitPattern: $0) }
            depths.withLock { _ = $0.insert(address) }
        }
        for _ in 0..<1000 {
            logger.debug("left out")
            logger.info("written")
        }
        #expect(depths.withLock { $0.count } == 1)
    }

    @Test func `control characters can not forge a line`() {
        let lines = Lines()
        lines.logger().error("a\nb\u{1b}[31m", ["field": "x\n2026 info forged"])
        #expect(!lines.all[0].contains("\n") && !lines.all[0].contains("\u{1b}"))
    }

    @Test func `a secret shows its length and nothing else`() {
        let lines = Lines()
        let secret = SecretBox(SecretBytes(copying: Bytes(utf8: "canary-of-the-logger")))
        lines.logger().info(
            "got \(secret)",
            ["value": String(describing: secret), "dump": "\(Mirror(reflecting: secret).children.count)"])
        #expect(!lines.all[0].contains("canary") && lines.all[0].contains("20 bytes"))
    }

    @Test func `a line can be JSON or an entry of the journal, from one moment to the next`() {
        let lines = Lines()
        let logger = lines.logger()
        for format in [LogFormat.json, .journal] {
            logger.reconfigure(level: .warning, format: format, sink: lines.sink)
            logger.info("left out")
            logger.warning("down\nPRIORITY=0", ["why": "a \"b\"\nX=1", "empty": ""])
        }
        #expect(lines.all.count == 2)
        #expect(lines.all[0].hasSuffix(#"Z","level":"warning","message":"down\nPRIORITY=0","why":"a \"b\"\nX=1"}"#))
        #expect(
            lines.all[1].split(separator: "\n") == [
                #"MESSAGE=down\nPRIORITY=0  why="a \"b\"\nX=1""#, "PRIORITY=4", #"CONCLAVE_WHY=a "b"\nX=1"#,
            ])
    }
}
