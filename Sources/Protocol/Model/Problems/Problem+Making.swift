// The leader, a single daemon and the clients all report problems. They build and show them here, so that a code always
// begins with the same severity, and a text from a node or a program can't make a status too large.

extension Problem {
    package init(
        _ code: ProblemCode, _ object: ProblemObject, since: Timestamp = .zero, _ fault: Fault, try advice: String = ""
    ) {
        self.init()
        self.code = code.rawValue
        severity = code.severity
        self.object = object
        self.since = since
        self.fault = fault.bounded
        self.advice = advice.abridged
    }
}
