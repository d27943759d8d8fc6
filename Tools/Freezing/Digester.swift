import Model
import Wire

/// The command `simulate --digest`, which `logs.py` adds to a scratch checkout of a release. It reads the lines of a
/// recording, and prints each with the state hash and the digests of that release's own store.
enum Digester {
    static func run() {
        var replayer = Replayer()
        do {
            while let text = readLine() {
                guard let line = try replayer.replay(Replayer.Line(text[...])) else { continue }
                if try needsLaterRelease(line.decodeEntry()) {
                    replayer.dropBranch()
                } else {
                    print("digested", line.text)
                }
            }
        } catch {
            fatalError("an entry can't be applied: \(error)")
        }
    }

    /// Some unit tests ask for a level above the release's own, and expect a refusal. A later release has that level, and
    /// would accept the entry. No leader writes such an entry, so it is left out.
    private static func needsLaterRelease(_ entry: Entry) -> Bool {
        guard entry.kind == .command, let command = try? Proposal.decode(entry.body).command else { return false }
        return command.level > FeatureLevel.own
    }
}
