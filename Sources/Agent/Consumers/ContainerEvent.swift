import Model
import Text

/// A line of an engine's stream of events that bears on a consumer.
package struct ContainerEvent: Equatable {
    package enum Kind: Equatable {
        case started
        /// The container's health has changed, or it was removed.
        case changed
        /// Somebody has asked the engine to end the container.
        case stopping
        case ended(crash: String?)
    }

    package let id: String
    package let kind: Kind
    package let time: Timestamp

    /// HUP, USR1 and USR2, with which people make a program reload.
    private static let harmlessSignals = ["1", "10", "12"]

    fileprivate init?(_ event: JSON, isPodman: Bool) {
        guard event["Type"]?.string == "container", let id = event["Actor"]?["ID"]?.string else { return nil }
        let attributes = event["Actor"]?["Attributes"]
        switch (event["Action"]?.string ?? "").prefix(while: { $0 != ":" }) {
        case "start", "restart": kind = .started
        case "health_status", "destroy", "remove": kind = .changed
        case "kill" where !isPodman && !Self.harmlessSignals.contains(attributes?["signal"]?.string ?? ""):
            kind = .stopping
        case "die", "died":
            let code = (attributes?["exitCode"] ?? attributes?["containerExitCode"])?.string.flatMap { Int32($0) }
            // Podman reports a stop only afterwards.
            kind = .ended(crash: Self.crash(code ?? 0, mayBeStop: isPodman))
        default: return nil
        }
        self.id = id
        time = Timestamp(rawValue: UInt64(clamping: event["timeNano"]?.integer ?? .max))
    }

    /// - Parameter mayBeStop: whether a death by TERM or KILL may have been asked for.
    static func crash(_ code: Int32, mayBeStop: Bool) -> String? {
        code == 0 || mayBeStop && [137, 143].contains(code) ? nil : "exited with code \(code)"
    }
}

/// Cuts an engine's stream into events, and skips the lines that it can't read.
package struct ContainerEventParser {
    private let isPodman: Bool
    /// An event carries all labels of its container.
    private var cutter = LineCutter(limit: 1 << 20)

    package init(isPodman: Bool) {
        self.isPodman = isPodman
    }

    package mutating func parseEvents(_ bytes: [UInt8]) -> [ContainerEvent] {
        cutter.cutLines(bytes).compactMap { (try? JSON.read($0)).flatMap { ContainerEvent($0, isPodman: isPodman) } }
    }
}
