extension Command {
    /// What a server with the flag `--version` prints for a command line. Completions, help and the version are answered
    /// here, and all else by `run`.
    package func output(for words: [String], _ run: (Parsed<Action>) throws(UsageError) -> String) throws(UsageError)
        -> String
    {
        guard words.first != Shell.request else { return complete(Array(words.dropFirst())) { _, _ in [] }.text }
        switch try parse(words) {
        case .help(let text): return text
        case .run(let parsed): return parsed.has("version") ? "\(name) \(programVersion)\n" : try run(parsed)
        }
    }
}
