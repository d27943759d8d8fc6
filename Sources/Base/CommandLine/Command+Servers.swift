extension Command {
    /// The output of a server program for a command line. This method handles completions, help and `--version`;
    /// `run` handles everything else.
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
