import Model

extension Fault {
    package init(_ reason: FaultReason, text: String, subject: String = "", advice: String) {
        self.init(reason, text: text)
        self.subject = subject
        self.advice = advice
    }

    package static let outOfMemory = Fault(.outOfMemory, text: "killed: out of memory")
}
