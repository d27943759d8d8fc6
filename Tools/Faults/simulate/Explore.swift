import Glibc
import Simulator

/// Explores every state that three members can reach, up to a limit.
enum Explore {
    /// Runs one search after the other, each with an equal part of `limit`.
    static func run(states limit: Int) {
        let all = Exploration.Bounds.all
        for (number, search) in all.enumerated() {
            let begin = clock()
            do throws(Exploration.Failure) {
                var exploration = try Exploration(bounds: search.bounds)
                exploration.willStep = { state in
                    LastWords.set("path: Tools/simulate explore --search \(number) --path \(state)")
                }
                try exploration.run(states: limit / all.count)
                print(
                    "\(search.name): \(exploration.stateCount) states\(exploration.isComplete ? ", all there are" : ""),",
                    "up to \(exploration.path(to: exploration.stateCount - 1).count) events deep,",
                    "\(exploration.lateCount) after a second election; \(exploration.memberCount) states of one member,",
                    "\(exploration.messageCount) messages, \(exploration.commitCount) commits;",
                    "\(Int(Double(clock() - begin) / 1e6)) CPU seconds")
            } catch {
                print(error)
                exit(1)
            }
        }
    }

    /// Prints the path to a state, such as one at which the process trapped.
    static func showPath(to state: Int, search: Int) {
        let all = Exploration.Bounds.all
        do throws(Exploration.Failure) {
            var exploration = try Exploration(bounds: all[min(search, all.count - 1)].bounds)
            while exploration.stateCount <= state, !exploration.isComplete {
                try exploration.run(states: exploration.stateCount + 1)
            }
            for line in exploration.path(to: min(state, exploration.stateCount - 1)) { print(line) }
        } catch {
            print(error)
            exit(1)
        }
    }
}
