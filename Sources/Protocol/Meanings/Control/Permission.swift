/// What a request or a stream asks to do, and to which kind of object.
package struct Permission: Equatable, Sendable {
    package enum Action: Sendable {
        /// Shows states and specs, but no token, key, config's data or task's output.
        case view
        /// Shows contents.
        case read
        case create, update, remove, exec
        case join, leave, unlock
        /// Adds the key of a connection to a user.
        case logIn
        /// Asks a node to hold a granted folder; shows nothing of its content.
        case claim
        /// Shows what a task may know of its cluster: names, labels, states and addresses.
        case discover
    }

    package enum Object: Sendable {
        /// The daemon that is asked, and its membership of a cluster.
        case daemon
        case cluster, keys, backup, audit, events, user
        case node, secret, config, service, stack, rollout, network, grant, volume
        case task, logs, usage
    }

    package let action: Action
    package let object: Object

    package init(_ action: Action, _ object: Object) {
        self.action = action
        self.object = object
    }
}
