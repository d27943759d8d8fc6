import Model
import Store
import Wire

// Keeps an object in the stack in which it was created, whatever later happens to its labels.
//
// An object's stack is `Meta.stack`. It is taken from the label when the object is created. From then on, Conclave's
// and Docker's labels follow the field, so that a filter by either finds exactly the objects of the stack.

extension StringMap {
    /// Makes both labels name the object's stack. Outside a stack, Docker's label is the user's own.
    ///
    /// - Parameter meta: that of the object whose labels these become; `nil`: the object is new.
    mutating func followStack(of meta: Meta?, _ at: ApplyContext) {
        if !at.earlier.lacksStackField { setStack(meta?.stack ?? stack) }
    }

    mutating func setStack(_ stack: String) {
        self[StackLabel.namespace] = stack.isEmpty ? nil : stack
        if !stack.isEmpty { self[StackLabel.dockerNamespace] = stack }
    }
}
