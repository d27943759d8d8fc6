import DockerJSON
import Model
import Wire

extension StringMap {
    /// The labels to store for those that a client sent. Docker's label chooses the stack of a new object only.
    ///
    /// - Parameter held: the object's labels; `nil`: it is new.
    package func storedLabels(held: StringMap?) -> StringMap {
        if let held, held.apiLabels == self { return held }
        var stored = self
        let stack = held == nil ? self[StackLabel.dockerNamespace] : held?[StackLabel.namespace]
        stored[StackLabel.namespace] = stack == "" ? nil : stack
        if let stack { stored[StackLabel.dockerNamespace] = stack }
        return stored
    }

    /// Sorts first, since inserting many pairs out of order takes quadratic time.
    init(sorting pairs: [Pair]) {
        self.init()
        for (key, value) in pairs.sorted(by: { String.precedes($0.key, $1.key) }) { self[key] = value }
    }
}
