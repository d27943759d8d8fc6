import Model
import Store

// During an upgrade, some nodes run the previous release, and would ignore the parts of a spec that they don't know.
// Other nodes have no container engine. This file says what a node must offer to run a task.

extension ReplicatedStore {
    /// The level that a node must have to run a task of `spec`; 0: any node can.
    ///
    /// The previous release knows every part of a spec. A part that a later level adds is to be named here.
    package func nodeLevel(of spec: TaskSpec?) -> UInt32 { 0 }
}

extension Node {
    /// Whether the node can run this kind of task now, such as a container or a host program.
    package func hasRunner(for spec: TaskSpec) -> Bool { description?.runners.contains(spec.runner) ?? false }
}
