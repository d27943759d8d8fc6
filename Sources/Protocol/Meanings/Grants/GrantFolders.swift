import Model

extension GrantSpec {
    package static let runner = "grant"
}

extension GrantHold {
    /// Whether a node with these demands has the plain folder without asking for it.
    package func isAlways(for demands: GrantDemands) -> Bool {
        self == .always || self == .unspecified && !demands.hasPlugin
    }

    package var word: String { self == .always ? "always" : self == .onDemand ? "on-demand" : "auto" }
}

extension Reaction {
    // The commands that a node carries out by itself on a folder's consumers.
    package static let reloadConsumers = "builtin:reload"

    package static let checkConsumers = "builtin:health"
}

extension Consumer {
    package init(name: String, started: Timestamp = .zero) {
        self.init()
        self.name = name
        self.started = started
    }
}
