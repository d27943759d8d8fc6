import CommandLine
import Meanings
import Model
import Wire

/// Follows the services whose deploy is held back, until all may go on, or what one waits for has failed.
enum HoldWatch {
    /// - Returns: the exit code; failures have already been reported.
    static func awaitOrder(of names: [String], _ session: Session) throws(Failure) -> Int32 {
        Output.leaveOnInterrupt(
            saying: "\nThe deploy continues. See `conclave stack services` and `conclave status`.\n")
        var left = names
        var printed = [String: String]()
        var failed = [ShownService]()
        var awaited: [String] = []
        let missing = try session.poll(for: try session.openEndedTimeout(), firstPause: .milliseconds(10)) {
            (ask) throws(Failure) in
            guard case .services(let list)? = try ask(.listServices(ListObjects { $0.references = left })).result else {
                throw .unexpected
            }
            let held = list.services.filter { $0.service?.hold != nil && $0.service?.isStopped == false }
            left = held.compactMap(\.service?.name)
            failed = held.filter { $0.holdReason?.hasFailed == true }
            awaited = Set(held.compactMap(\.holdReason?.service)).filter { !$0.isEmpty }.sorted()
            guard failed.isEmpty, !held.isEmpty else { return nil }
            let lines = held.compactMap { shown in shown.holdReason?.fault.map { (shown.service?.name ?? "", $0.text) }
            }
            for (name, why) in lines where printed.updateValue(why, forKey: name) != why && !session.parsed.has("quiet")
            {
                session.printNote("\(name) waits: \(why)")
            }
            session.printNotes(session.causes.news(ofServices: awaited, isLast: false))
            return lines.first.map { "\($0) waits: \($1)" } ?? ""
        }
        session.printNotes(session.causes.news(ofServices: awaited, isLast: true))
        if let missing {
            throw Failure(
                .timedOut, "the deploy has not finished yet, and continues", why: missing,
                try: awaited.first.map(Service.causeCommand) ?? "conclave status")
        }
        for shown in failed { session.reportFailure(failure(of: shown, session)) }
        return failed.isEmpty ? 0 : Failure(.unspecified, "").code.exitCode
    }

    private static func failure(of shown: ShownService, _ session: Session) -> Failure {
        let service = shown.service ?? Service()
        let reason = shown.holdReason ?? HoldReason()
        var fault = reason.fault ?? Fault()
        let (cause, advice) = fault.output.causeAndAdvice
        fault.output = cause
        return Failure(
            .unspecified,
            "\(service.workload) \(service.hold?.spec == nil ? "was not started" : "keeps its old version")",
            why: fault.revealed, try: advice.isEmpty ? reason.advice(for: service) : advice.revealed)
    }
}
