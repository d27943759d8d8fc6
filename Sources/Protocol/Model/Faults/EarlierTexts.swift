import Wire

/// Translates the sentences that stores and logs of earlier levels hold into codes.
///
/// No other code reads a sentence of ours. These texts are history, and never change.
package enum EarlierTexts {
    // MARK: - Tasks and versions

    package static func fault(_ fullText: String) -> Fault {
        let text = withoutOutput(fullText)
        var fault = Fault(reason(ofFault: text), text: text)
        fault.output = ProgramOutput(String(fullText.dropFirst(text.count).dropFirst().drop { $0 == " " }))
        if let mark = text.firstRange(of: "termination of task ") {
            fault.subject = String(text[mark.upperBound...].prefix { $0.isLetter || $0.isNumber })
        }
        return fault
    }

    /// The text up to how a program ended; its output follows that. Audit records below level 11 hold this result (S13).
    package static func withoutOutput(_ text: String) -> String {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let endings: Set<Substring> = ["exit", "signal", "took"]
        let last = parts.firstIndex { !endings.isDisjoint(with: $0.split(separator: " ")) }
        return parts[...(last ?? parts.count - 1)].joined(separator: ":")
    }

    private static func reason(ofFault text: String) -> FaultReason {
        if text == Fault.askedBack.text { return .askedBack }
        if text.hasPrefix("while rolling back") { return .rollbackFailed }
        if text.hasPrefix("the files stay as they are: ") { return .filesKept }
        if text.contains("the container engine does not answer") { return .engineFailed }
        if text.contains("No space left on device") { return .diskFailed }
        if text.hasPrefix("verify") { return .verifyFailed }
        if text.hasPrefix("on-change failed") { return .onChangeFailed }
        if text.hasSuffix("non-zero exit (129)") { return .hangUp }
        return text.contains("no container runner") ? .noContainerRunner : .unspecified
    }

    /// A rotation's warning is a driver's output, unless it is one of the store's own three.
    static func remark(_ text: String) -> Fault {
        let isOurs =
            text.hasPrefix("its credential is from a backup") || text.hasPrefix("its source still gives version")
            || text.hasPrefix("version ") && text.contains(" was rolled back: ")
        return isOurs ? fault(text) : Fault(text: "", output: ProgramOutput(text))
    }

    static func reason(ofStatus message: String) -> StatusReason {
        statusReasons[message] ?? .unspecified
    }

    private static let statusReasons: [String: StatusReason] = Dictionary(
        uniqueKeysWithValues: [StatusReason.leaving, .hostShutDown, .hostRestarted, .takenBack].map { ($0.message, $0) }
    )

    // MARK: - Nodes

    static func faults(of description: NodeDescription) -> [Fault] {
        var faults = (description.network?.problems ?? []).map(networkFault)
        if let why = description.attributes["container-unavailable"],
            description.attributes[NodeDescription.engineAttribute] != nil
        {
            faults.append(Fault(.engineFailed, text: why))
        }
        return faults
    }

    private static func networkFault(_ text: String) -> Fault {
        if text.hasPrefix("WireGuard gets no answer") { return Fault(.peerSilent, text: text) }
        guard text.hasPrefix("port ") || text.hasPrefix("open port ") else {
            return Fault(text.hasPrefix("the helpers for names and ports") ? .networkFailed : .linkFailed, text: text)
        }
        var fault = Fault(.portRefused, text: text)
        let port = text.split(separator: " ").drop { $0 != "port" }.dropFirst().first ?? ""
        fault.subject = String(port.hasSuffix(":") ? port.dropLast() : port)
        return fault
    }

    // MARK: - Failures of requests

    /// Release 0.11.0 sends these two kinds without a reason.
    static func reason(of failure: Failure) -> FailureReason {
        switch failure.code {
        case .notFound where failure.message.hasSuffix("not found"): .noSuchObject
        case .conflict where failure.message.hasPrefix("secret '"): .inUse
        default: .unspecified
        }
    }

    // MARK: - The status of a host that `cluster up` is about to upgrade

    /// Whether a node that reports no counts has a session.
    package static func hasSession(state: String) -> Bool { state.hasPrefix("active") }

    /// Whether a node that reports no counts has tasks.
    package static func hasTasks(state: String) -> Bool { !state.prefix { $0 != ";" }.hasSuffix(" 0 tasks") }
}
