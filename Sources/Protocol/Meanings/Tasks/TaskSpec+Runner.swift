import Model

extension TaskSpec {
    /// The kind of runner that the spec needs, as `NodeDescription.runners` names it.
    public var runner: String { grant != nil ? GrantSpec.runner : container == nil ? "process" : "container" }
}

extension TaskSpec? {
    /// The level that a node must have to run the task. An older node than the previous release gets no session.
    ///
    /// A part of a spec that the previous release would ignore returns its level here. Today there is none.
    package var nodeLevel: UInt32 { FeatureLevel.previous }
}
