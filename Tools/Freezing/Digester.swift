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

    /// Tests check that a release refuses the next level, which later releases accept. No leader writes such an entry.
    private static func needsLaterRelease(_ entry: Entry) -> Bool {
        guard entry.kind == .command, let command = try? Proposal.decode(entry.body).command else { return false }
        return command.level > FeatureLevel.own
    }
}
