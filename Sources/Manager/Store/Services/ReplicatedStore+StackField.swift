import Model
import Wire

// From level 7 on, an object's stack is `Meta.stack`. It is taken from the label when the object is created, and from
// then on the labels follow the field, so that a filter by either label finds exactly the objects of the stack.

extension StringMap {
    fileprivate var stack: String { self[StackLabel.namespace] ?? "" }

    /// Makes both labels name the object's stack. Outside a stack, Docker's label is the user's own.
    ///
    /// - Parameter meta: that of the object whose labels these become; `nil`: the object is new.
    mutating func followStack(of meta: Meta?, _ at: ApplyContext) {
        if at.level >= FeatureLevel.networks { setStack(meta?.stack ?? stack) }
    }

    fileprivate mutating func setStack(_ stack: String) {
        self[StackLabel.namespace] = stack.isEmpty ? nil : stack
        if !stack.isEmpty { self[StackLabel.dockerNamespace] = stack }
    }
}

extension Service {
    var labelledStack: String { spec?.labels.stack ?? "" }
}

extension Secret {
    var labelledStack: String { spec?.labels.stack ?? "" }
}

extension Config {
    var labelledStack: String { spec?.labels.stack ?? "" }
}

extension Network {
    var labelledStack: String { spec?.labels.stack ?? "" }
}

extension ReplicatedStore {
    /// Gives the objects of earlier levels their field and Docker's label. No revision changes, so no task is replaced.
    mutating func fillStackFields() {
        for var service in services.values {
            let stack = service.labelledStack
            service.meta?.stack = stack
            service.spec?.labels.setStack(stack)
            service.previousSpec?.labels.setStack(stack)
            putSilently(service)
        }
        for var secret in secrets.values {
            let stack = secret.labelledStack
            secret.meta?.stack = stack
            secret.spec?.labels.setStack(stack)
            putSilently(secret)
        }
        for var config in configs.values {
            let stack = config.labelledStack
            config.meta?.stack = stack
            config.spec?.labels.setStack(stack)
            putSilently(config)
        }
    }
}
