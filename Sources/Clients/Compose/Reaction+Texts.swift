import Meanings
import Model
import Text

// Parses the parts of a reaction from options and labels. `context` names the option or label in an error.

extension Reaction {
    package mutating func setOnChange(_ text: String, in context: String, isOfGrant: Bool) throws(Failure) {
        if isOfGrant, let builtIn = ["reload": Self.reloadConsumers, "restart": Self.restartConsumers][text] {
            command = [builtIn]
            signal = ""
            silent = false
            return
        }
        guard try !readOnChange(text, split: ReactionCommand.words) else { return }
        throw Failure(
            .invalid, "invalid on-change in \(context): \(text.printable)",
            try: "none, \(isOfGrant ? "reload, " : "")restart, signal:NAME (such as HUP or USR1), or exec:PATH ARG…")
    }

    package mutating func setVerify(_ text: String, in context: String) throws(Failure) {
        guard try !readVerify(text, split: ReactionCommand.words) else { return }
        throw Failure(.invalid, "invalid verify in \(context): \(text.printable)", try: "verify=PATH ARG…")
    }

    package mutating func setTimeout(_ text: String, in context: String) throws(Failure) {
        guard let nanoseconds = try? Moments.read(duration: text), nanoseconds >= 1_000_000 else {
            throw Failure(.invalid, "invalid timeout in \(context): \(text.printable)", try: "timeout=30s")
        }
        timeoutMilliseconds = UInt64(nanoseconds / 1_000_000)
    }
}
