import CommandLine
import Glibc
import Model
import Text

/// The client's side of `Tools/Packaging/client/wrapper`, which runs it in a container. Each request is a first argument.
enum WrapperRequests {
    /// Asks what a command line needs of its container, and carries nothing out.
    static let plan = "__wrapper-plan"
    /// Carries out a command line with the caller's variables. An engine would store those that it is given.
    static let run = "__wrapper-run"

    /// In a file system that only this container has.
    private static let variablesPipe = "/run/wrapper/variables"
    private static let variablesBytes = 8 << 20
    /// A container whose wrapper has died must not wait for ever.
    private static let patienceSeconds: UInt32 = 120

    /// A line that is not valid needs nothing: its own run reports the error.
    static func plan(for words: [String]) -> JSON {
        guard case .run(let parsed)? = try? Tree.program.parse(words, environment: { _ in nil }, width: 80) else {
            return ["Words": .array(words.map(JSON.string))]
        }
        let group = parsed.path.split(separator: " ").dropFirst().first ?? ""
        let files = zip(parsed.command.arguments, parsed.arguments).filter { $0.0.offers.contains(.files) }.map(\.1)
        // The program that `proxy` starts is one of the caller's machine.
        let program = group == "proxy" ? parsed.arguments : []
        var own = words.dropLast(program.count)
        if group == "proxy", own.last == "--" { own.removeLast() }
        var plan = JSONObject()
        plan["Words"] = .array(own.map(JSON.string))
        plan["Files"] = .array(files.map(JSON.string))
        plan["ReadsStack"] = .bool(group == "stack")
        plan["StackFiles"] = .array((parsed.list("compose-file") + parsed.list("env-file")).map(JSON.string))
        plan["UsesSSH"] = .bool(group == "cluster" || words.contains { $0.contains("ssh://") })
        plan["UsesLogins"] = .bool(["with-registry-auth", "resolve-image"].contains(where: parsed.isGiven))
        plan["Serves"] = .bool(["console", "port-forward", "proxy"].contains(group))
        plan["IsProxy"] = .bool(group == "proxy")
        plan["Listen"] = .string(parsed.text("listen") ?? "")
        plan["Program"] = .array(program.map(JSON.string))
        return .object(plan)
    }

    /// Reads `NAME=value` and a zero byte for each variable, and then one more zero byte. Those that are set already stay.
    static func receiveVariables() throws(Failure) {
        guard unsafe mkfifo(variablesPipe, 0o600) == 0 else {
            throw Failure(.invalid, "\(run) is only for the wrapper of the client's image")
        }
        alarm(patienceSeconds)
        let text = try ValueInput.text(variablesPipe, limit: variablesBytes)
        alarm(0)
        _ = unsafe unlink(variablesPipe)
        guard text.suffix(2).allSatisfy({ $0 == 0 }), !text.isEmpty else {
            throw Failure(.unspecified, "the wrapper has not passed on all variables", try: "again")
        }
        for variable in text.split(separator: 0) {
            let name = variable.prefix { $0 != UInt8(ascii: "=") }
            let value: [CChar] = variable.dropFirst(name.count + 1).map { CChar(truncatingIfNeeded: $0) } + [0]
            unsafe setenv(String(decoding: name, as: UTF8.self), value, 0)
        }
    }
}
