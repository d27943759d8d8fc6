import Linux
import TestSupport

extension Loop {
    /// Runs until `condition` holds; `false`: the deadline came first.
    func wait(until condition: () -> Bool) -> Bool { run(until: condition, limit: scaled(.seconds(10))) }
}
