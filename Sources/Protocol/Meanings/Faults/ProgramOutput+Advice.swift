import Model

extension ProgramOutput {
    /// The output of a driver or hook, whose lines `why: …` and `try: …` were joined by spaces: the cause, and the advice.
    package var causeAndAdvice: (cause: ProgramOutput, advice: ProgramOutput) {
        let words = revealed.split(separator: " ")
        let end = words.lastIndex(of: "try:") ?? words.endIndex
        let causes = words[..<end].split(separator: "why:" as Substring).map { $0.joined(separator: " ") }
        return (
            ProgramOutput(causes.joined(separator: ": ")),
            ProgramOutput(words[end...].dropFirst().joined(separator: " "))
        )
    }
}
