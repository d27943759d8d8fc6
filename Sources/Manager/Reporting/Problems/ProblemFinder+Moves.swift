import Meanings
import Model
import Store
import Text

// Problems with moves from Docker Swarm.
//
// `conclave import swarm` stops a stack on one side before it starts it on the other. If the command dies in between,
// the stack may run nowhere. So the command keeps a record in the store while it works, and a record that has stopped
// or is no longer renewed becomes a problem, with the commands that continue or undo the move.

extension ProblemFinder {
    /// The longest command to suggest. The advice contains the command twice, and must not be cut.
    private static let commandBytes = 400

    /// One problem for each stack whose `import swarm` has failed or fallen silent.
    var moveProblems: [Problem] {
        let interrupted = store.swarmMoves.filter {
            $0.hasStopped || $0.heard.adding(milliseconds: MoveRecord.silenceMilliseconds) <= time
        }
        return interrupted.flatMap { move in move.stacks.map { Self.interruption(of: $0, in: move) } }
    }

    private static func interruption(of stack: String, in move: MoveRecord) -> Problem {
        func command(for stacks: [String]) -> String {
            let words = ["conclave import swarm", move.options] + stacks.map { "--stack \($0.shellWord)" }
            return words.filter { !$0.isEmpty }.joined(separator: " ").printable
        }
        // A command that names too few stacks answers with the ones that must move together.
        let whole = command(for: move.stacks)
        let line = whole.utf8.count <= commandBytes ? whole : command(for: [stack])
        let ways = move.goesBack ? "finish it: \(line) --back" : "continue: \(line); or go back: \(line) --back"
        let way = move.goesBack ? "back to" : "from"
        return Problem(
            .moveInterrupted, ProblemObject("stack", stack, id: ""), since: move.heard,
            "the move of stack \(stack.printable) \(way) Docker Swarm was interrupted, so its services may run nowhere",
            try: "on \(move.host.printable), \(ways)")
    }
}
